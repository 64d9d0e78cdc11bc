use sn17_wire::prompt::RefusedWords;

use super::workbooks::{archive, parts_around, sheet};
use crate::{Entry, Kind, ListFile};

fn entries(file: &str, bytes: impl Into<Vec<u8>>, kind: Kind) -> anyhow::Result<Vec<Entry>> {
    ListFile { path: file.into(), bytes: bytes.into() }.entries(kind)
}

#[test]
fn every_kind_of_list_is_read_in_every_format() {
    for (kind, [first, second]) in [
        (Kind::Prompts, ["a red pot", "wooden boat"]),
        (Kind::Words, ["gun", "hand grenade"]),
        (Kind::Urls, ["https://a.example/1,2.png#top", "https://a.example/b"]),
        (Kind::Categories, ["pots", "boats"]),
    ] {
        let column = kind.column();
        let hidden = sheet(&format!("id|{column}\n1|{first}\n2|{second}\n3|hidden"), &[])
            .replace("<row><c t='inlineStr'><is><t>3", "<row hidden='1'><c t='inlineStr'><is><t>3");
        for (file, bytes) in [
            ("a.txt", format!("# mine\r\n{first}\r\n\u{feff}{second}").into_bytes()),
            ("a.txt", format!("{column}\n1. {first}\n2. {second}").into()),
            ("a.md", format!("## Mine\n- {first}\n- [ ] {second}\n---").into()),
            ("a.md", format!("Id | {column}\n-|-\n1 | {first}\n2 | {second}").into()),
            ("a.csv", format!("id;{column}\n1;{first}\n2;\"{second}\"\n;").into()),
            ("a.xlsx", archive(&parts_around(&[("Notes", sheet("old", &[])), ("List", hidden)]))),
        ] {
            let texts = Vec::from_iter(entries(file, bytes, kind).unwrap().into_iter().map(|(_, text)| text));
            assert_eq!(texts, [first, second], "{kind:?} in {file}");
        }
        for (text, words) in
            [("pot\n#boat", "line 2 begins with `#`"), ("1,pot\n2,boat", "line 1 has several columns")]
        {
            assert!(format!("{:#}", entries("a.txt", text, kind).unwrap_err()).contains(words), "{kind:?}");
        }
    }
    assert_eq!(
        entries("a", "\nhttps://a.example/b # boat", Kind::Urls).unwrap(),
        [(2, "https://a.example/b".into())]
    );
}

#[test]
fn no_blocked_word_is_lost() {
    for text in [
        "1. gun\n2. term\nbomb  # explosives",
        "term\ngun, bomb",
        "gun\nterm\nslur,word\nbomb",
        "gun,knife,term\nbomb,x,y",
        "Words,More words\ngun,term\nbomb,",
        "text, gun\tterm;bomb",
        "- gun\n  - bomb\nterm:",
        "gun\nword\nbomb\nterm",
        "word,reason\ngun,weapons\n\nBomb,Weapons\nterm,",
    ] {
        let entries = entries("a.txt", text, Kind::Words).unwrap();
        let words =
            RefusedWords::of_lines(entries.iter().map(|(line, text)| (*line, text.as_str()))).unwrap();
        assert!(["a gun", "a bomb", "a term"].iter().all(|prompt| words.find(prompt).is_some()), "{text}");
        assert_eq!(words.find("explosives and weapons"), None, "{text}");
    }
}

#[test]
fn an_ambiguous_line_stops_an_operators_list() {
    for (file, text, kind, words) in [
        ("a.md", "| word |\n|-|\n| gun |\n\nAlso:\n- bomb", Kind::Words, "line 6 is outside the table"),
        ("a.md", "| word |\n|-|\n| gun |\nbomb", Kind::Words, "line 4 is outside the table"),
        ("a.txt", "words,score\na red toy gun,0.5\na pot,1", Kind::Prompts, "line 2 has several columns"),
        ("a.txt", "a pot\na gun saying:\na mug", Kind::Prompts, "line 2 ends with a colon"),
    ] {
        let error = format!("{:#}", entries(file, text, kind).unwrap_err());
        assert!(error.contains(words), "{text}: {error}");
    }
}
