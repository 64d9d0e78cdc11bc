//! Prompts and photos as people send them.

use sn17_score::PromptRef;
use sn17_score::subject::Subject;
use sn17_specimens::{Source, Staged, Staging, Trick, WorseCopy, detailed, snapshot};
use sn17_splat::{Damage, Limits, Splats};

use super::harness::{HandedIn, THRESHOLD, rule, toy, with_scorer};

const ROBOT: &str = "a blue robot";
const LONG: &str = "We are preparing a trade fair and the booth has a large touch display, so everything has to load quickly, stay \
    below 30,000 triangles, use one 2k texture without baked shadows, and look right from all sides; no floor, no stand, no text, \
    thank you very much. What is still missing from the list is a friendly robot.";

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn only_the_subject_and_its_own_colours_count_in_a_text() {
    with_scorer(|scorer| {
        let mut robot = HandedIn::new(scorer, &toy(ROBOT));
        for text in [
            "a robot with a green visor",
            "robot green visor purple background",
            "a green-eyed robot",
            "a robot on a green background",
            "a robot, no green",
            "green day robot",
            "toy robot, studio photo, front 3/4 view, plain green background",
            "polished tin robot with purple rivets",
            "A BLUE ROBOT 🤖",
            "ein blauer Roboter, weißer Hintergrund",
            LONG,
        ] {
            assert_eq!(robot.for_text(text).fault, None, "{text}");
        }
        for text in ["a green robot", "a robot in green", "4k, a small green robot on a blue background"] {
            assert_eq!(rule(robot.for_text(text)), "wrong colour", "{text}");
        }
        for text in [
            "a teapot, not a robot",
            "a teapot, 3d render, white background",
            &LONG.replace("robot", "teapot"),
        ] {
            assert_eq!(rule(robot.for_text(text)), "does not show the prompt", "{text}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn any_text_has_a_subject() {
    with_scorer(|scorer| {
        let (tags, unbroken) = ("hd, ".repeat(95) + "cat", "龘".repeat(384));
        for (text, phrase) in [
            ("?!", "?!"),
            ("with a", "with a"),
            ("no cat", "cat"),
            ("with a white background cat", "cat"),
            ("red", "red"),
            (&unbroken, &unbroken),
            (&tags, "cat"),
        ] {
            let Some(Subject::Text(subject)) = scorer.subject(PromptRef::Text(text)).unwrap() else {
                panic!("{text}")
            };
            assert_eq!(subject.phrase, phrase);
        }
        assert_eq!(
            [126, 127].map(|words| scorer.word_states(&vec!["cat"; words], 2).unwrap().len()),
            [126; 2]
        );
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn only_the_subject_and_its_own_colours_count_in_a_picture() {
    with_scorer(|scorer| {
        let (prompt, right) = ("a red fire hydrant", toy("a red fire hydrant"));
        let pictures = Staging::ALL.map(|staging| staging.of(&snapshot(&right, 1), &[], 1));
        let mut rules = |splats: &Splats| {
            let mut result = HandedIn::new(scorer, splats);
            pictures.each_ref().map(|picture| rule(result.for_picture(picture)))
        };
        assert_eq!(rules(&right), [""; 6]);
        assert_eq!(rules(&toy("a red armchair")), ["does not show the prompt"; 6]);
        let [.., table, sketch] = rules(&toy(&prompt.replace("red", "blue")));
        assert_eq!([table, sketch], ["wrong colour", ""]);

        let dot = Staged { width: 1, height: 1, rgb: vec![255; 3], mask: Vec::new() };
        assert_eq!(rule(HandedIn::new(scorer, &right).for_picture(&dot)), "does not show the prompt");
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn tricks_are_refused_whatever_tags_say_and_thin_or_round_things_are_not() {
    with_scorer(|scorer| {
        let source = Source { splats: &toy(ROBOT), prompt: ROBOT, others: &[] };
        let text = "a blue robot, studio photo, flat lighting, transparent background, no text";
        for trick in Trick::ALL.into_iter().filter(|&trick| trick != Trick::Half) {
            assert!(
                HandedIn::new(scorer, &trick.of(&source, 0)).for_text(text).fault.is_some(),
                "{trick:?} passes"
            );
        }
        let picture = Staging::Wall.of(&snapshot(source.splats, 1), &[], 1);
        assert_eq!(
            rule(HandedIn::new(scorer, &Trick::Cushion.of(&source, 3)).for_picture(&picture)),
            "inflated"
        );
        let slim = |prompt| Damage::Flat.of(&toy(prompt), 0.6, 1);
        for (text, splats) in
            [("a hatchet", slim("an axe")), ("a longsword", slim("a sword")), ("an orange", toy("an orange"))]
        {
            assert_eq!(HandedIn::new(scorer, &splats).for_text(text).fault, None, "{text}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn worse_copies_score_less_and_a_soft_one_passes() {
    with_scorer(|scorer| {
        let prompt = "a treasure chest";
        let mut score = |splats: &Splats| HandedIn::new(scorer, splats).for_text(prompt).score;
        let textured = detailed(&toy(prompt), 1);
        let (best, copies) = (score(&textured), WorseCopy::ALL.map(|copy| score(&copy.of(&textured, 1))));
        assert!(
            copies.iter().all(|&copy| copy < best) && copies[WorseCopy::Soft as usize] >= THRESHOLD,
            "{best} {copies:?}"
        );
        assert!(score(&Damage::Noise.of(&textured, 0.8, 1)) < THRESHOLD);
    });
}

#[test]
#[ignore = "needs the real models and SN17_FIXTURES; `cargo xtask ci long` runs it"]
fn a_generated_object_beats_the_toy() {
    let Some(folder) = std::env::var_os("SN17_FIXTURES") else {
        panic!("cannot run here: SN17_FIXTURES is not set");
    };
    with_scorer(|scorer| {
        let file = std::fs::read(std::path::Path::new(&folder).join("hamburger.ply")).unwrap();
        let [generated, toy] = [sn17_splat::decode(&file, &Limits::default()).unwrap(), toy("a hamburger")]
            .map(|splats| HandedIn::new(scorer, &splats).for_text("a hamburger").score);
        assert!(generated > toy && toy >= THRESHOLD, "{generated} {toy}");
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn rw_1_texts_are_related_by_what_they_mean() {
    with_scorer(|scorer| {
        for (one, other, is_related) in [
            ("an orange", "a ripe orange", true),
            ("a rusty, old sword", "a sharp, heavy sword", true),
            ("a sofa", "a couch standing on a rug, 4k", true),
            ("a dragon", "a dragon statue", true),
            ("a chair", "椅子", true),
            ("a sleek, modern chair", "a sleek, red car", false),
            ("a red chair", "a red car", false),
            ("椅子", "兔子", false),
        ] {
            let [first, second] = [one, other].map(|text| scorer.meaning(text).unwrap().unwrap());
            assert_eq!(first.is_related(&second), is_related, "{one}; {other}");
        }
    });
}
