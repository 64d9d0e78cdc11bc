use encoding_rs::{
    BIG5, EUC_KR, GBK, MACINTOSH, SHIFT_JIS, WINDOWS_874, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252,
    WINDOWS_1253, WINDOWS_1254, WINDOWS_1255, WINDOWS_1256, WINDOWS_1257,
};

use super::{assert_note, error_of, rows};

fn table_with(prompt: &str) -> String {
    format!("name;prompt\r\nOar;an oar\r\nThing;{prompt}\r\n")
}

#[test]
fn excels_plain_csv_and_unicode_text_are_read() {
    for prompt in [
        "a café table",
        "ein grüner Stuhl, Größe M",
        "une chaise à l’été",
        "cadeira de ação",
        "un sillón pequeño",
        "en röd trästol på gården",
        "en rød stol",
        "una città",
        "a knight’s “old” helmet – worn",
        "a tile of 40×40 cm at 45°",
        "a rug of 2 m² for 5 €",
        "a piñata",
        "crème brûlée",
        "un château, un gâteau, un bâton",
        "uma maçã, uma lâmpada",
        "a LEGO® brick",
        "a naïve doll",
        "a £1 coin",
        "a 2×4 plank",
        "ein Schild „Gruß“",
        "une enseigne «\u{a0}café\u{a0}»",
        "a mug—red",
    ] {
        let text = table_with(prompt);
        let expected = ["Oar=an oar".to_owned(), format!("Thing={}", prompt.replace('\u{a0}', " "))];
        let list = crate::read(&WINDOWS_1252.encode(&text).0, "a.csv", None).expect(prompt);
        assert_eq!(rows(&list), expected);
        assert_note(&list, "read as Windows-1252");
        let marked = format!("\u{feff}{}", text.replace(';', "\t"));
        let utf16 = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!(rows(&crate::read(&utf16, "a.txt", None).unwrap()), expected);
    }
}

#[test]
fn an_uncertain_encoding_is_refused() {
    for (encoding, prompt) in [
        (WINDOWS_1251, "стул"),
        (WINDOWS_1250, "krzesło"),
        (WINDOWS_1250, "dřevěná židle"),
        (WINDOWS_1250, "stół"),
        (WINDOWS_1250, "Ławka"),
        (WINDOWS_1250, "hűtőszekrény"),
        (WINDOWS_1250, "o lampă"),
        (WINDOWS_1257, "statinė"),
        (WINDOWS_1253, "καρέκλα"),
        (WINDOWS_1254, "kırmızı ahşap sandalye"),
        (WINDOWS_1255, "כיסא"),
        (WINDOWS_1256, "كرسي"),
        (WINDOWS_1257, "medinė kėdė"),
        (WINDOWS_874, "เก้าอี้"),
        (SHIFT_JIS, "椅子"),
        (GBK, "椅子"),
        (BIG5, "椅子"),
        (EUC_KR, "의자"),
        (MACINTOSH, "a café table"),
        (MACINTOSH, "a king’s crown"),
        (MACINTOSH, "un jarrón"),
        // These are the bytes of `ein Löffel` in MS-DOS.
        (WINDOWS_1252, "ein L”ffel"),
        (MACINTOSH, "ein grüner Stuhl"),
    ] {
        let error = crate::read(&encoding.encode(&table_with(prompt)).0, "a.csv", None).expect_err(prompt);
        assert!(
            format!("{error:#}")
                .ends_with("line 3 is not UTF-8: save the file as UTF-8, which Excel calls \"CSV UTF-8\"")
        );
    }
}

#[test]
fn another_encoding_is_read_if_the_text_has_enough_letters() {
    for (encoding, prompt) in [
        (WINDOWS_1251, "деревянный стул и сундук с золотом"),
        (WINDOWS_1250, "Łóżko, świeca, książka, ręcznik, pień, gwóźdź i pięć półek"),
        (SHIFT_JIS, "木の椅子と黄色いランプ"),
    ] {
        let list = crate::read(&encoding.encode(&table_with(prompt)).0, "a.csv", None).expect(prompt);
        assert_eq!(rows(&list)[1], format!("Thing={prompt}"));
        assert_note(&list, "read as ");
    }
}

#[test]
fn another_encoding_needs_nine_different_letters() {
    let [eight, nine] = ["стол и кресло", "стул и кресло"].map(|prompt| WINDOWS_1251.encode(prompt).0);
    assert!(error_of("a.txt", eight).contains("line 1 is not UTF-8"));
    assert_note(&crate::read(&nine, "a.txt", None).unwrap(), "read as Windows-1251");
}

#[test]
fn a_stray_byte_does_not_change_the_encoding() {
    assert!(
        error_of("a.txt", ["a café\n".as_bytes(), b"a pi\xf1ata"].concat()).contains("line 2 is not UTF-8")
    );
    assert!(error_of("a.txt", b"\xef\xbb\xbfa pi\xf1ata").contains("line 1 is not UTF-8"));
}
