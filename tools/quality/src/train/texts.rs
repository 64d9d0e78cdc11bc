//! Trains the layers that find the subject of a text.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use fastrand::Rng;
use sn17_score::subject::{TextLayers, words};
use sn17_score::{PromptRef, mean};
use sn17_specimens::{Patterns, Split};

use super::fit::fit_labelled;
use super::workers::on_all_cores;

const PENALTY: f32 = 2e-2;

pub(super) fn train(models: &Path) -> anyhow::Result<TextLayers> {
    let patterns = Patterns::new(Split::Training);
    let grammar = sn17_models::open::grammar();
    let drawn = |list: &str, count: u64| -> Vec<String> {
        (0..count).map(|seed| patterns.draw(list, seed).to_lowercase()).collect()
    };
    let listed = |list: &str| -> Vec<String> {
        patterns.list(list).iter().map(|entry| entry.to_lowercase()).collect()
    };
    let phrases = |text: &String| -> Vec<String> {
        grammar.phrases(text, |_| false).into_iter().map(|phrase| text[phrase.span].to_owned()).collect()
    };
    // An article must not tell the two kinds apart.
    let some_with_article = |texts: Vec<String>| -> Vec<String> {
        let with = |(at, text): (usize, String)| {
            if at % 3 == 0 && text.is_ascii() { format!("a {text}") } else { text }
        };
        texts.into_iter().enumerate().map(with).collect()
    };
    let nouns = [listed("noun"), listed("foreign noun")].concat();
    let heads: BTreeSet<&str> = nouns.iter().filter_map(|noun| noun.rsplit(' ').next()).collect();

    let things = some_with_article([nouns.clone(), drawn("phrase", 400)].concat());
    let talk = [drawn("talk", 300), drawn("framing", 60), drawn("purpose", 30)].concat();
    let talk = talk
        .iter()
        .flat_map(phrases)
        .filter(|phrase| !phrase.split(' ').any(|word| heads.contains(word)))
        .collect();
    let others = [
        talk,
        drawn("tag", 400),
        drawn("colour", 30),
        some_with_article([listed("no thing"), listed("look")].concat()),
    ];
    let of_phrases = embedded("phrases", models, things, others.concat())?;
    let of_names = embedded("names", models, drawn("naming", 330), drawn("colouring", 250))?;

    let texts = [drawn("long", 150), drawn("style", 150), drawn("word salad", 600)].concat();
    let mut texts: Vec<String> = texts.iter().map(|text| phrases(text).join(" ")).collect();
    Rng::with_seed(1).shuffle(&mut texts);
    let texts: Vec<String> = texts.chunks(3).map(|texts| texts.join(" ")).collect();
    let of_words = on_all_cores("words", models, &texts, |scorer, text, _| {
        let words: Vec<&str> = words(text)
            .into_iter()
            .map(|span| &text[span])
            .filter(|word| !["a", "an"].contains(word))
            .collect();
        let labels = words.iter().map(|word| f32::from(heads.contains(word)));
        Ok(scorer.word_states(&words, 2)?.into_iter().zip(labels).collect::<Vec<_>>())
    })?;
    Ok(TextLayers {
        word: fit_labelled(&of_words.concat(), PENALTY),
        phrase: fit_labelled(&of_phrases, PENALTY),
        name: fit_labelled(&of_names, PENALTY),
        mean_thing: mean(
            of_phrases.iter().filter(|(_, label)| *label > 0.0).map(|(embedding, _)| &embedding[..]),
        ),
    })
}

/// The embedding of each different text, with its label.
fn embedded(
    what: &str,
    models: &Path,
    yes: Vec<String>,
    no: Vec<String>,
) -> anyhow::Result<Vec<(Vec<f32>, f32)>> {
    let labelled: BTreeMap<String, f32> =
        no.into_iter().map(|text| (text, 0.0)).chain(yes.into_iter().map(|text| (text, 1.0))).collect();
    on_all_cores(what, models, &Vec::from_iter(labelled), |scorer, (text, label), _| {
        Ok((scorer.embedding(PromptRef::Text(text))?, *label))
    })
}
