use sn17_teams::model::batch::api::LIST_ROWS_MAX;

use super::{assert_note, error_of, list_of, problem_lines, rows};

#[test]
fn a_plain_list_loses_no_prompt() {
    let text = "# props\n- a pot, red\npicture\n\n2. sign, text\n---\n3 apples\n\"Open\" on a sign\ntext\n";
    for file in ["", "a.txt"] {
        let expected = ["a pot, red", "picture", "sign, text", "3 apples", "\"Open\" on a sign", "text"];
        assert_eq!(rows(&list_of(file, text)), expected);
    }
    assert_eq!(rows(&list_of("a.csv", "\"a pot, red\"\npicture\n")), ["a pot, red", "picture"]);
    assert_eq!(rows(&list_of("", "oar\n---\nnet\n---\nsail")), ["oar", "net", "sail"]);
}

#[test]
fn marks_and_titles_are_not_prompts() {
    for text in [
        "# Docks\n\nNeeded by Monday:\n\n- [ ] an oar\n- [x] a net\n- [ ]\n- ~~a sail~~",
        "Boats:\n* an oar\n———\n## Fishing\n* a net",
        "- Boats\n    - an oar\n- Fishing\n    - a net",
        "1.\tan oar\n2.\ta net",
        "☐\tan oar\n☐\ta net",
        "\u{f0b7}\tan oar\n\u{f0b7}\ta net",
        "Boats\n=====\nan oar\n[Fishing]\n**Large**\na net",
        "Description\nan oar\n#\na net",
    ] {
        for file in ["", "a.md"] {
            let list = list_of(file, text);
            assert_eq!(
                (rows(&list), problem_lines(&list)),
                (vec!["an oar".to_owned(), "a net".to_owned()], vec![])
            );
        }
    }
    for title in ["Boats:", "**Boats:**", "船："] {
        assert_eq!(rows(&list_of("a.txt", &format!("- {title}\n  - oar\n  - net"))).len(), 2, "{title}");
    }
    let list = list_of("a.md", "Boats\n- [x] an oar\n- #REF!");
    assert_note(&list, "section titles: `Boats` (line 1)");
    assert_note(&list, "ticked: `an oar` (line 2)");
    assert_eq!(problem_lines(&list), [3]);
    assert_eq!(rows(&list_of("a.txt", "[ ] an oar\n\"#2 pencil\"\nkey # 7\n1,000 coins")).len(), 4);
}

#[test]
fn an_ambiguous_line_stops_the_reader() {
    for (text, words) in [
        ("an oar\n#2 pencil", "line 2 begins with `#`"),
        ("an oar\n#boats", "line 2 begins with `#`"),
        ("an oar\na net  # torn", "line 2 may end with a comment"),
        ("an oar\n\"a net\nwith holes\"", "line 2 has a quote"),
        ("1. an oar\n2. a net\nsail", "line 3 has no bullet"),
        ("- chest\n  - with coins\n- barrel", "line 1 has an indented bullet below it"),
        ("- an oar\n- a chest\n  - oak", "line 2 has an indented bullet below it"),
        ("an oar\nNet\ta net", "line 2 has several columns"),
        ("1,an oar\n2,a net", "line 1 has several columns"),
        ("an oar\nprompt\na net", "line 1 is above the header in line 2"),
        ("chair\nmug\nbarrel\n\nPrompts:\na pot", "line 2 is above the header in line 5"),
        ("a chair\nprompt, neon sign\na mug", "line 1 is above the header in line 2"),
        ("an oar\na gun saying:", "line 2 ends with a colon"),
        ("Oar\tan oar\nNet\ta net", "such as `name<TAB>prompt`"),
        ("[\"an oar\"]", "it is JSON"),
    ] {
        let error = error_of("a.txt", text);
        assert!(error.contains(words), "{text}: {error}");
    }
}

#[test]
fn a_last_line_without_a_bullet_is_no_markdown_title() {
    assert!(
        error_of("a.md", "- wooden chair\n- red mug\n- clay pot\nbrass lamp")
            .contains("line 4 has no bullet")
    );
}

#[test]
fn a_list_has_a_row_limit() {
    for header in ["", "prompt\n"] {
        let text = |count| format!("{header}{}", "oar\n".repeat(count));
        assert_eq!(list_of("a.txt", &text(LIST_ROWS_MAX)).rows.len(), LIST_ROWS_MAX);
        assert!(error_of("a.txt", text(LIST_ROWS_MAX + 1)).ends_with("split it"));
    }
}

#[test]
fn other_files_are_refused_with_advice() {
    assert!(error_of("a.json", "an oar").ends_with("save it as .xlsx, .csv or .txt"));
    assert!(crate::read(b"an oar", "a.txt", Some("Props")).is_err());
}
