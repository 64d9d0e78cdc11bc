//! Which prompts the set reads. A language model wrote the translations. The layer `unknown` was
//! trained on none of the texts here but "kiti cha mbao".

use sn17_core::prompts::grammar;
use sn17_score::language::Reading;
use sn17_score::{Scorer, ScorerOptions};
use sn17_splat::procedural;

use super::harness::written;

const ENGLISH: [&str; 7] = [
    "robocop",
    "ukulele",
    "katana",
    "tiki totem",
    "darth vader",
    "a crème brûlée in a bowl",
    "a sign with the word привет",
];
const READ: [&str; 12] = [
    "ein roter Roboter",
    "un robot rouge en bois",
    "una manzana roja",
    "una tazza di caffè",
    "um carro vermelho",
    "een rode fiets",
    "czerwony samochód",
    "красный робот",
    "红色机器人",
    "赤いロボット",
    "빨간 로봇",
    "سيارة حمراء",
];
const UNREAD: [&str; 15] = [
    "kiti cha mbao",
    "kijiko",
    "ruosteinen lapio",
    "egy régi fából készült láda",
    "pulang mansanas",
    "llwy bren",
    "senas medinis stalas",
    "inja emnyama",
    "koob shaah ah",
    "sagar gorri bat",
    "vana puust laud",
    "қызыл алма",
    "پرانی گھڑی",
    "cái ghế gỗ màu đỏ",
    "पीली टैक्सी",
];

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_set_tells_the_prompts_that_it_reads() {
    let (folder, _) = written();
    let options = ScorerOptions { intra_threads: 1.try_into().unwrap(), ..ScorerOptions::default() };
    let mut scorer = Scorer::load(folder.path(), &options).unwrap();
    let mut wrong = Vec::new();
    let mut expect = |text: &str, holds: fn(Reading) -> bool| {
        let reading = scorer.reading(text).unwrap();
        wrong.extend((!holds(reading)).then(|| format!("{text}: {reading:?}")));
    };
    // Some of them need the text tower.
    let step = if std::env::var_os("SN17_FULL").is_some() { 1 } else { 11 };
    let built_in = (0..grammar::COUNT).step_by(step).map(grammar::nth).chain(procedural::prompts());
    for text in built_in.chain(ENGLISH.map(str::to_owned)) {
        expect(&text, Reading::is_english);
    }
    for text in READ {
        expect(text, |reading| matches!(reading, Reading::Other { allowance, .. } if allowance > 0.0));
    }
    for text in UNREAD {
        expect(text, |reading| !reading.is_read());
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
