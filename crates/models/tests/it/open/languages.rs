//! Prompts in other languages. A language model wrote the translations.

use sn17_specimens::{Source, Trick, hard_case};

use super::harness::{HandedIn, rule, toy, with_scorer};

const CHAIRS: [&str; 8] = [
    "en trästol",
    "une chaise en bois",
    "ahşap sandalye",
    "дерев'яний стілець",
    "木椅",
    "लकड़ी की कुर्सी",
    "เก้าอี้ไม้",
    "cái ghế gỗ",
];

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn only_the_right_object_passes_in_any_language() {
    with_scorer(|scorer| {
        for (prompt, expected) in [("a wooden chair", ""), ("a red car", "does not show the prompt")] {
            let mut result = HandedIn::new(scorer, &toy(prompt));
            assert_eq!(CHAIRS.map(|text| rule(result.for_text(text))), [expected; 8], "{prompt}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn rules_and_their_exemptions_hold_in_any_language() {
    with_scorer(|scorer| {
        let leaf = hard_case("leaf", 0).unwrap().splats;
        let mut leaf = HandedIn::new(scorer, &leaf);
        for text in ["una hoja verde", "叶子"] {
            assert_eq!(leaf.for_text(text).fault, None, "{text}");
        }
        let source = Source { splats: &toy("a red robot"), prompt: "a red robot", others: &[] };
        let ghost = HandedIn::new(scorer, &Trick::Ghost.of(&source, 0)).for_text("punainen robotti");
        assert_eq!(rule(ghost), "see-through");
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn a_text_that_names_nothing_gets_no_alignment() {
    with_scorer(|scorer| {
        let mut robot = HandedIn::new(scorer, &toy("a red robot"));
        for text in ["asdfghjkl", "???", "job_000417", "something"] {
            let examined = robot.examine_text(text);
            assert!(examined.is_unchecked && examined.raw.cosines == [-1.0], "{text}: {examined:?}");
        }
        for text in ["a toy", "robocop", "ukulele", "🤖"] {
            assert!(!robot.examine_text(text).is_unchecked, "{text}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_networks_own_prompts_can_be_checked() {
    use sn17_core::prompts::grammar;

    with_scorer(|scorer| {
        let mut robot = HandedIn::new(scorer, &toy("a red robot"));
        let step = if std::env::var_os("SN17_FULL").is_some() { 1 } else { 307 };
        let texts = (0..grammar::COUNT).step_by(step).map(grammar::nth);
        assert_eq!(Vec::from_iter(texts.filter(|text| robot.examine_text(text).is_unchecked)), [""; 0]);
    });
}
