use sn17_teams::model::batch::api::ListRow;

use super::{assert_note, error_of, list_of, problem_lines, rows};

#[test]
fn a_table_gives_its_rows_and_names_what_is_left_out() {
    let text = "\u{feff}Props;;;;;\r\n;;;;;\r\nName;Description;Seed;Due;Tags;Miner\r\nHall;;;;;\r\n\
                Pot.GLB; a  cafe\u{301} pot, red;4294967303;May;a|b;Tripo, fal\r\nCup;a cup;n/a\r\n";
    let list = list_of("in/props.csv", text);
    let pot = ListRow {
        line: 5,
        name: Some("Pot".into()),
        prompt: Some("a café pot, red".into()),
        seed: Some(7),
        tags: vec!["a".into(), "b".into()],
        generators: vec!["fal".into(), "Tripo".into()],
        ..ListRow::default()
    };
    assert_eq!((list.name.as_str(), &list.rows[0], list.rows[1].seed), ("props", &pot, None));
    assert_note(&list, "above the header: `Props` (line 1)");
    assert_note(&list, "ignored: Due;");
    assert_note(&list, "neither prompt nor image: `Hall` (line 4)");
}

#[test]
fn a_header_is_never_a_prompt() {
    for text in [
        "name,prompt,tags\nOar,a long oar,boat",
        "id,name,description\n1,Oar,a long oar",
        "Name\tPrompt\nOar\ta long oar\n\nNAME\tPROMPT\n--\t--\n\t=====",
        "Bezeichnung;Beschreibung\nOar;a long oar",
        "名前\t説明\nOar\ta long oar",
        "| Name | Prompt |\n|--|--|\n| Oar | a long oar |",
        "prompt,name\n--- Boats ---,\nBoats:,\na long oar,Oar",
    ] {
        for file in ["", "a.csv", "a.txt"] {
            let list = list_of(file, text);
            assert_eq!(
                (rows(&list), problem_lines(&list)),
                (vec!["Oar=a long oar".to_owned()], vec![]),
                "{text}"
            );
        }
    }
}

#[test]
fn a_prompt_column_wins_over_a_description() {
    for heading in ["AI prompt", "Prompt for Meshy", "final_prompt"] {
        let text =
            format!("Asset ID,Description,Negative prompt,{heading}\nSM_Oar,for the docks,blurry,an oar");
        assert_eq!(rows(&list_of("a.csv", &text)), ["SM_Oar=an oar"]);
    }
    assert_eq!(rows(&list_of("a.csv", "name,description,AI prompt\nOar,an oar,")), ["Oar=an oar"]);
}

#[test]
fn a_new_column_name_does_not_rename_the_rows_of_an_old_list() {
    assert_eq!(rows(&list_of("a.csv", "Asset ID,prompt\nSM_Oar,an oar")), ["an oar"]);
}

#[test]
fn a_spreadsheet_error_in_any_language_is_a_problem() {
    for cell in [
        "#REF!",
        "#N/A",
        "#NV",
        "#Н/Д",
        "#¿NOMBRE?",
        "#NENÍ_K_DISPOZICI",
        "#NOM ?",
        "Err:502",
        "Fehler:522",
        "=A2&B2",
        "TBD",
        "Loading...",
    ] {
        let list = list_of("a.csv", &format!("name,prompt\nOar,{cell}\nNet,a net"));
        assert_eq!((rows(&list), problem_lines(&list)), (vec!["Net=a net".to_owned()], vec![2]), "{cell}");
        assert_eq!(list.problems[0].name, "Oar");
    }
    for cell in ["#2 pencil", "#hashtag", "ratio 1:500", "1984", "🦊", "a <svg width=9> sail"] {
        assert_eq!(rows(&list_of("a.csv", &format!("name,prompt\nOar,{cell}"))), [format!("Oar={cell}")]);
    }
}

#[test]
fn a_doubtful_row_is_named() {
    let list = list_of("a.csv", "prompt,name,seed\nHarbour,,\nan oar,Oar,\na net,Net,\"1,5\"");
    assert_eq!((rows(&list), problem_lines(&list)), (vec!["Oar=an oar".to_owned()], vec![2, 4]));
    assert!(list.problems[1].message.starts_with("the seed `1,5` must be a whole number"));
    assert!(error_of("a.csv", "name,prompt\nprompt,name\na net,Net").contains("line 2 begins a table"));
}

#[test]
fn a_table_may_consist_of_names_and_settings() {
    let list = list_of("a.csv", "name,promt,height\nOar,an oar,900\n,,\nNet,a net,");
    assert!(list.rows.len() == 2 && list.rows.iter().all(|row| row.name.is_some() && !row.has_content()));
    assert_note(&list, "changes only the settings of existing assets");
    assert_note(&list, "columns that are ignored: promt");
    assert!(error_of("a.csv", "tags,height\nboat,900").contains("is called `prompt` or `image`"));
}

#[test]
fn only_a_list_without_an_image_column_keeps_images() {
    assert!(list_of("a.txt", "oar\nmug").keeps_images && list_of("", "oar\nmug").keeps_images);
    assert!(list_of("a.csv", "name,prompt\nOar,an oar").keeps_images);
    assert!(!list_of("a.csv", "name,prompt,image\nOar,an oar,").keeps_images);
}

#[test]
fn an_image_names_its_row() {
    let text = "prompt,image\n,photos\\my oar.jpg\n'net.PNG',\nhttps://me:secret@a.example/sail.png?token=a.b,\nred buoy,b.png";
    let list = list_of("a.csv", text);
    let sail = "sail=https://me:secret@a.example/sail.png?token=a.b";
    assert_eq!(rows(&list), ["my oar=photos/my oar.jpg", "net=net.PNG", sail, "red buoy=b.png"]);
    assert_note(&list, "from the image alone, without the prompt: line 5");
}

#[test]
fn comma_separated_columns_are_not_guessed() {
    for text in ["oar,a long oar\nnet,a torn net\n", "name;promt\noar;a long oar\n"] {
        for file in ["", "a.csv"] {
            assert!(error_of(file, text).contains("is called `prompt` or `image`"), "{text}");
        }
    }
    assert_eq!(
        error_of("a.csv", "name,prompt\n"),
        "a.csv has no prompt and no image; it has only a header: add a row for each object"
    );
    assert_eq!(error_of("a.txt", ""), "a.txt has no prompt and no image; add a row for each object");
}

#[test]
fn cells_without_a_header_are_not_guessed() {
    for text in [
        "Oar\ta long oar\nNet\ta net",
        "| Oar | a long oar |\n| Net | a net |",
        "Thing | Look\n--|--\nOar | an oar",
    ] {
        for file in ["", "a.tsv", "a.md"] {
            assert!(error_of(file, text).contains("has several columns, but no column is called"), "{text}");
        }
    }
}

#[test]
fn ordinary_tables_give_the_clean_rows() {
    for text in [
        "name,prompt\n007,\"a boat, red\"\n,a pot",
        "sep=;\nPrompt;;\n;;\nName;Prompt (English);Notes for the new artist\n=\"007\";a boat, red;x\n;;\n;a pot\n",
        "description\tPROMPT\tname\nx\ta boat, red\t007\n\n# later\ny\ta pot\n",
        "| name | prompt |\n| --- | :-- |\n| 007 | a boat, red |\n| | a pot |\n",
        "name,prompt\n007,\"a boat, red\",,\n\u{feff}name,prompt\n, \"a pot\"\n",
        "name,prompt\r\r\n007,\"a boat,\nred\"\r\r\n,a pot\r\r\n",
        "name,prompt,notes\n007,\"a boat, red\",\"ask\nAnn, \"\"Bo\"\"\"\n,a pot",
    ] {
        for file in ["a.csv", "a.txt"] {
            assert_eq!(rows(&list_of(file, text)), ["007=a boat, red", "a pot"], "{text}");
        }
    }
    assert_eq!(rows(&list_of("a.csv", "prompt\nsign, description")), ["sign, description"]);
}

#[test]
fn rows_are_neither_merged_nor_cut() {
    for (text, words) in [
        ("name,prompt\r\n\r\nboat,a boat, red\r\n", "line 3 has 3 columns, and line 1 names 2"),
        (
            "name,prompt\nmat,\"Welcome\" door mat",
            "line 2 has a quote (\") that is not closed, or text beside",
        ),
        (
            "name,prompt\n\"a \"\"b\"\"\" ,\"12\" record",
            "line 2 has a quote (\") that is not closed, or text beside",
        ),
        ("name,prompt\nboat,\"a boat", "line 2 has a quote (\") that is not closed"),
        ("name,prompt\nboat,\"a boat\npot,a pot\n", "line 2 has a quote (\") that is not closed"),
        ("name,prompt\nboat,\"a boat\nsign, a \"Stop\" sign\n", "line 2 has a quote (\") that is not closed"),
        ("name,prompt,tags\nboat, \"a boat, red\"\n", "line 2 has a quote"),
        (
            "name,prompt\nboat,\"a boat\npot,a pot\nrule,a ruler of 12\"\n",
            "line 2 has a quote (\") that is closed only in line 4",
        ),
        ("name,prompt\nboat,\"a boat\nrule, a ruler of 12\"\n", "closed only in line 3"),
        ("prompt\n\"a boat\na ruler of 12\"\n", "closed only in line 3"),
        ("prompt\n\"boat\npot\nruler of 12\"\n", "line 2 has a quote (\") that is closed only in line 4"),
        ("prompt\n\"boat\nbolt of ½\"\n", "closed only in line 3"),
        ("prompt,name\n\"boat\nruler of 12\",Ruler\n", "closed only in line 3"),
        ("prompt\n\"a boat, red\na pot, blue\"\n", "closed only in line 3"),
        ("prompt\n\"boat\n\"pot, blue\"\n", "line 2 has a quote (\") that is not closed"),
        ("prompt\n\"boat\n12\" ruler\n", "line 2 has a quote (\") that is not closed"),
        ("name,prompt\nboat,\"boat\nrule, ruler of 12\"\n", "closed only in line 3"),
        (
            "\"name,prompt,tags\"\n\"Chair,a chair,kitchen\"",
            "line 1 has all its columns inside one pair of quotes",
        ),
        ("oar,an oar\nname,prompt\nnet,a net", "line 1 is above the header in line 2"),
    ] {
        let error = error_of("a.csv", text);
        assert!(error.contains(words), "{text}: {error}");
    }
}

#[test]
fn an_error_never_becomes_a_name_a_seed_a_generator_or_a_tag() {
    for error in ["#N/A", "#NV", "#Н/Д", "#REF!", "#DIV/0!", "#NAME?", "Err:502"] {
        let text = format!(
            "prompt,name,seed,generator,tags\na,{error}\nb,,{error}\nc,,,{error}\nan oar,Oar,,,{error}"
        );
        let list = list_of("a.csv", &text);
        assert_eq!(
            (rows(&list), problem_lines(&list)),
            (vec!["Oar=an oar".to_owned()], vec![2, 3, 4]),
            "{error}"
        );
        assert!(list.problems.iter().all(|problem| problem.message.contains("is a spreadsheet error")));
        assert!(list.rows[0].tags.is_empty());
        assert_note(&list, &format!("spreadsheet errors (correct the cell): `{error}` (line 5)"));
    }
}

#[test]
fn a_name_or_tag_that_only_resembles_an_error_is_kept() {
    for cell in ["#A1", "#WIP", "#A/2", "#wow!", "Room:501"] {
        let list = list_of("a.csv", &format!("prompt,name,tags\nan oar,{cell},{cell}"));
        assert_eq!((rows(&list), list.rows[0].tags.len()), (vec![format!("{cell}=an oar")], 1));
    }
}

#[test]
fn a_cell_may_have_line_breaks() {
    for (text, row) in [
        ("name,prompt,notes\nChair,a chair,\"ask Bob\nready, due May 12\"", "Chair=a chair"),
        (
            "name,prompt\nChair,\"a chair\nstyle: low-poly,hand-painted\"",
            "Chair=a chair style: low-poly,hand-painted",
        ),
        ("prompt\n\"a chair\nheight 40 cm\"", "a chair height 40 cm"),
        ("prompt\n\"a ruler\nof 12\"\"\"", "a ruler of 12\""),
        ("prompt,name\n\"a chair\na cushion on it\",Chair", "Chair=a chair a cushion on it"),
    ] {
        assert_eq!(rows(&list_of("a.csv", text)), [row]);
    }
}

#[test]
fn a_labelled_title_and_a_cell_without_a_column_are_named() {
    let list = list_of("a.csv", "Project:,A new game,\nname,prompt,\nA,a door, red");
    assert_eq!(rows(&list), ["A=a door"]);
    assert_note(&list, "above the header: `Project: A new game` (line 1)");
    assert_note(&list, "their column has no name: `red` (line 3)");
}
