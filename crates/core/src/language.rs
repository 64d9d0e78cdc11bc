//! Which text prompts the scorer can read, and how it scores results for the others.
//!
//! A model that compares views with a text was trained on captions in some languages: CLIP's in English, `SigLIP`'s in those that
//! the web has most of. What it makes of another language says little about the object, and can be so low that the score is 0.
//! A miner must not pay for that.

use crate::prompts::words::has;
use crate::scoring::{MetricRules, Metrics};

/// Articles, prepositions and conjunctions of languages in Latin letters that are no English words: German, French, Spanish,
/// Italian, Portuguese, Dutch, Swedish, Danish, Norwegian, Turkish and Indonesian, in this order.
const FOREIGN: &str = "der das dem ein eine einen einem einer eines und mit aus auf vom zum zur ist \
     un une le la les du de des et avec sur dans aux \
     el los las una del y con para \
     il gli di della dello degli uno ed \
     um uma dos com \
     het een op uit voor \
     en ett och og med av til \
     bir ve ile \
     dari yang dengan";

/// The English ones that a phrase for an object may have.
const ENGLISH: &str = "a the with of and from its";

/// One short word of another language in this number of words is enough, if there are fewer English ones.
const WORDS_PER_FOREIGN: usize = 5;

/// Whether a text is English, as far as its letters and short words tell. A short phrase in Latin letters without any such
/// word counts as English.
pub fn is_english(text: &str) -> bool {
    let (mut all, mut foreign, mut english, mut accented) = (0, 0, 0, 0);
    for word in text.split(|character: char| !character.is_alphabetic()).filter(|word| !word.is_empty()) {
        let lower: String = word.to_lowercase();
        all += 1;
        foreign += usize::from(!word.chars().all(is_latin) || has(FOREIGN, &lower));
        english += usize::from(has(ENGLISH, &lower));
        accented += usize::from(!word.is_ascii());
    }
    // English has words such as `Pokémon` and `café`, but not many in one prompt.
    let is_accented = 2 * accented > all;
    !is_accented && (foreign <= english || WORDS_PER_FOREIGN * foreign < all)
}

const fn is_latin(letter: char) -> bool {
    matches!(letter, '\0'..='\u{24f}' | '\u{1e00}'..='\u{1eff}')
}

/// Whether most letters of a text belong to the scripts of Europe, the Arabic one, or those of Chinese, Japanese and Korean.
/// Vietnamese does not count, though its letters are Latin.
pub fn is_in_common_script(text: &str) -> bool {
    let (mut common, mut others) = (0_usize, 0_usize);
    for letter in text.chars().filter(|letter| letter.is_alphabetic()) {
        match letter {
            '\u{1ea0}'..='\u{1ef9}' => return false,
            '\0'..='\u{52f}'
            | '\u{600}'..='\u{6ff}'
            | '\u{750}'..='\u{77f}'
            | '\u{1e00}'..='\u{1fff}'
            | '\u{3040}'..='\u{30ff}'
            | '\u{3400}'..='\u{9fff}'
            | '\u{ac00}'..='\u{d7af}' => common += 1,
            _ => others += 1,
        }
    }
    others <= common
}

/// The metrics of a result whose prompt the scorer cannot read: its alignment is taken to be as good as its other metrics,
/// so that these alone decide the score.
#[must_use]
pub fn by_quality(metrics: Metrics, rules: &MetricRules) -> Metrics {
    let weights = rules.iqa_weight + rules.ssim_weight + rules.lpips_weight;
    if weights <= 0.0 {
        return metrics;
    }
    let quality = rules.iqa_weight * metrics.iqa
        + rules.ssim_weight * rules.ssim_curve.at(metrics.ssim)
        + rules.lpips_weight * metrics.lpips * rules.lpips_curve.at(metrics.lpips);
    Metrics { alignment: quality / weights, ..metrics }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prompts::grammar;
    use crate::scoring::score;

    #[test]
    fn every_built_in_prompt_is_english() {
        for prompt in (0..grammar::COUNT).map(grammar::nth) {
            assert!(is_english(&prompt), "{prompt}");
        }
    }

    #[test]
    fn english_may_have_foreign_words() {
        for text in [
            "a wooden robot",
            "a Pokémon toy",
            "a crème brûlée in a bowl",
            "a statue of Don Quijote de la Mancha",
            "a sign with the word привет",
            "🤖 42",
            "",
        ] {
            assert!(is_english(text), "{text}");
        }
    }

    #[test]
    fn other_languages_are_not() {
        for text in [
            "ein roter Roboter aus Holz",
            "grüner Käfer",
            "un robot rouge en bois",
            "una silla de madera antigua",
            "un robot rosso di legno",
            "um robô vermelho de madeira",
            "een rode houten robot",
            "en röd trärobot",
            "kırmızı ahşap robot",
            "robot merah dari kayu",
            "một con robot gỗ màu đỏ",
            "красный деревянный робот",
            "κόκκινο ξύλινο ρομπότ",
            "红色木制机器人",
            "赤い木のロボット",
            "빨간 나무 로봇",
            "روبوت خشبي أحمر",
            "רובוט עץ אדום",
            "लाल लकड़ी का रोबोट",
            "หุ่นยนต์ไม้สีแดง",
        ] {
            assert!(!is_english(text), "{text}");
        }
    }

    #[test]
    fn scripts_are_told_by_their_letters() {
        for text in [
            "",
            "42 🤖",
            "ein Käfer",
            "κόκκινο ρομπότ",
            "красный робот",
            "روبوت أحمر",
            "红色机器人",
            "赤いロボット",
            "빨간 로봇",
        ] {
            assert!(is_in_common_script(text), "{text}");
        }
        for text in ["लाल रोबोट", "หุ่นยนต์ไม้", "רובוט אדום", "con robot màu đỏ bằng gỗ", "robot 🤖 लाल लकड़ी"]
        {
            assert!(!is_in_common_script(text), "{text}");
        }
    }

    #[test]
    fn an_unread_prompt_costs_a_good_result_nothing_and_helps_no_bad_one() {
        let rules = MetricRules::default();
        let good = Metrics { alignment: 0.1, iqa: 0.8, lpips: 0.9, ssim: 0.9 };
        assert!(score(&good, &rules) < f64::EPSILON);
        let quality = score(&by_quality(good, &rules), &rules);
        assert!((0.79..0.81).contains(&quality), "{quality}");
        let bad = Metrics { alignment: 1.0, iqa: 0.4, ..good };
        assert!(score(&by_quality(bad, &rules), &rules) < score(&bad, &rules));
        assert_eq!(by_quality(Metrics::default(), &rules).iqa.to_bits(), 0);
    }
}
