//! Tells 97 languages by their groups of bytes, with the model of langid.py in the crate `langid-rs`.

use std::sync::LazyLock;

use langid_rs::Model;

/// It takes 8 MB, and plain English never needs it.
static MODEL: LazyLock<Model> = LazyLock::new(|| Model::load(false).expect("it is a part of the program"));

/// The ISO 639-1 code of each language of the model, and its English name.
const NAMES: &str = "af Afrikaans,am Amharic,an Aragonese,ar Arabic,as Assamese,az Azerbaijani,be Belarusian,bg Bulgarian,\
    bn Bengali,br Breton,bs Bosnian,ca Catalan,cs Czech,cy Welsh,da Danish,de German,dz Dzongkha,el Greek,en English,\
    eo Esperanto,es Spanish,et Estonian,eu Basque,fa Persian,fi Finnish,fo Faroese,fr French,ga Irish,gl Galician,gu Gujarati,\
    he Hebrew,hi Hindi,hr Croatian,ht Haitian Creole,hu Hungarian,hy Armenian,id Indonesian,is Icelandic,it Italian,\
    ja Japanese,jv Javanese,ka Georgian,kk Kazakh,km Khmer,kn Kannada,ko Korean,ku Kurdish,ky Kyrgyz,la Latin,\
    lb Luxembourgish,lo Lao,lt Lithuanian,lv Latvian,mg Malagasy,mk Macedonian,ml Malayalam,mn Mongolian,mr Marathi,ms Malay,\
    mt Maltese,nb Norwegian,ne Nepali,nl Dutch,nn Norwegian,no Norwegian,oc Occitan,or Odia,pa Punjabi,pl Polish,ps Pashto,\
    pt Portuguese,qu Quechua,ro Romanian,ru Russian,rw Kinyarwanda,se Northern Sami,si Sinhala,sk Slovak,sl Slovenian,\
    sq Albanian,sr Serbian,sv Swedish,sw Swahili,ta Tamil,te Telugu,th Thai,tl Tagalog,tr Turkish,ug Uyghur,uk Ukrainian,\
    ur Urdu,vi Vietnamese,vo Volapük,wa Walloon,xh Xhosa,zh Chinese,zu Zulu";

/// Each language's code with the natural logarithm of its likelihood for a text.
pub(super) fn likelihoods(text: &str) -> Vec<(&'static str, f32)> {
    // The model knows how words begin and end by the spaces around them.
    LazyLock::force(&MODEL).rank(&format!(" {text} "))
}

/// The English name of a language that the model tells.
pub(super) fn name(code: &str) -> Option<&'static str> {
    let mut names = NAMES.split(',').filter_map(|entry| entry.split_once(' '));
    names.find_map(|(known, name)| (known == code).then_some(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_names_are_those_of_the_models_languages() {
        let languages = likelihoods("");
        assert_eq!(languages.len(), NAMES.split(',').count());
        for (code, _) in languages {
            assert!(name(code).is_some(), "{code}");
        }
    }
}
