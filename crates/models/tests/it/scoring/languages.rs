//! What a manifest's `languages` make of prompts. The open set's list is tested with its weights, in `models`.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use sn17_models::synthetic;
use sn17_score::language::Reading;
use sn17_score::manifest::FILE_NAME;
use sn17_score::{Manifest, Scorer, ScorerOptions};

use super::require_runtime;

fn set_languages(folder: &Path, languages: Value) {
    let path = folder.join(FILE_NAME);
    let mut manifest: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    manifest["languages"] = languages;
    fs::write(path, manifest.to_string()).unwrap();
}

#[test]
fn the_first_two_values_go_by_letters_and_short_words() {
    require_runtime();
    let folder = tempfile::tempdir().unwrap();
    synthetic::write(folder.path()).unwrap();
    let (unread, other) =
        (Reading::Unread { language: None }, Reading::Other { language: None, allowance: 0.0 });
    for (languages, of_others) in [("english", unread), ("many", other)] {
        set_languages(folder.path(), json!(languages));
        let mut scorer = Scorer::load(folder.path(), &ScorerOptions::default()).unwrap();
        for (text, reading) in [
            ("a red wooden robot", Reading::English),
            ("kiti cha mbao", Reading::English),
            ("ein roter Roboter aus Holz", of_others),
            ("красный деревянный робот", of_others),
            ("红色木制机器人", of_others),
            ("روبوت خشبي أحمر", of_others),
            ("लाल लकड़ी का रोबोट", unread),
        ] {
            assert_eq!(scorer.reading(text).unwrap(), reading, "{languages}: {text}");
        }
    }
}

#[test]
fn a_list_for_another_text_tower_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    synthetic::write(folder.path()).unwrap();
    let unknown = json!({ "bias": 0.0, "weights": [1.0, 2.0] });
    set_languages(
        folder.path(),
        json!({ "listed": { "codes": ["de"], "allowance": 0.2, "unknown": unknown } }),
    );
    let error = Manifest::read(folder.path()).unwrap_err().to_string();
    assert!(error.starts_with("`languages` in the manifest is wrong: `unknown` has 2 weights"), "{error}");
}
