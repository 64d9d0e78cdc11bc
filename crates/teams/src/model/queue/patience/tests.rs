//! Which tasks a free miner leaves to a better one, and how it avoids reading them again.

use serde_json::{Value, json};
use sn17_core::glicko::GlickoRules;
use sn17_core::index::OpenPosition;
use sn17_core::policy::{OnDemandRules, TaskRules};
use sn17_core::random::SplitMix;
use sn17_core::state::{Clock, KeyHash, Priority, Prompt, Schedule, Task};
use sn17_core::task::NewTask;
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::queue::backlog::Backlog;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::cursor::{Cursors, Line};
use crate::model::queue::presence::{Abilities, Presence};
use crate::model::votes::choice::Opinion;
use crate::model::votes::ratings::Ratings;
use crate::model::votes::tally::Tally;

const START: UnixMs = UnixMs(1_760_000_000_000);
const NOW: UnixMs = START.plus_secs(20);
const WEEK_SECS: u64 = 7 * 24 * 3600;

fn hotkey(number: u16) -> Hotkey {
    let mut bytes = [0; 32];
    bytes[0] = u8::try_from(number).expect("few miners");
    bytes[31] = 1;
    Hotkey(bytes)
}

/// A free and rated miner that takes five minutes for an object, but for these `changes` of its record.
fn miner(number: u16, rating: u32, changes: &Value) -> Presence {
    let mut record = json!({
        "hotkey": hotkey(number),
        "until": NOW.plus_secs(600),
        "abilities": Abilities::default(),
        "rating": rating,
        "is_rated": true,
        "median_ms": 300_000,
        "activity": "Free",
    });
    for (name, value) in changes.as_object().expect("an object") {
        record[name] = value.clone();
    }
    serde_json::from_str(&record.to_string()).expect("a miner's record")
}

fn worst() -> Presence {
    miner(1, 1400, &json!({}))
}

fn best_with(changes: &Value) -> Presence {
    miner(2, 1700, changes)
}

fn working(late_at: UnixMs) -> Value {
    json!({ "activity": { "Working": { "task": TaskId(9999), "since": NOW, "late_at": late_at } } })
}

/// Each task's id is its place in line.
fn line_of(count: u128, copies: u8, wait_secs: u64) -> Line {
    let new = NewTask::new(TaskId(0), Prompt::Text("a chair".to_owned()), KeyHash([1; 32]));
    let assignable_until = START.plus_secs(wait_secs);
    let schedule = Schedule::Clock(Clock::new(assignable_until, assignable_until.plus_secs(1)));
    let task = Task { copies, schedule, ..Task::new(&new, Priority::Normal, START, &TaskRules::default()) };
    let placed = |place| (OpenPosition { created: START, task: TaskId(place) }, task.clone());
    Line { tasks: (0..count).map(placed).collect(), ..Line::default() }
}

fn crowd_of(miners: &[Presence]) -> Crowd {
    Crowd::new(miners.iter().copied(), NOW, OnDemandRules::default())
}

/// The number of tasks that the first miner leaves to the others before it takes one.
fn left_of(line: &Line, miners: &[Presence]) -> u128 {
    let choice = crowd_of(miners).choose_behind(&Backlog::default(), &line.in_turn(), &miners[0]);
    choice.task.expect("the line is long enough").0
}

#[test]
fn a_better_miner_is_left_four_hours_of_work_and_at_most_200_tasks() {
    let line = line_of(300, 1, WEEK_SECS);
    assert_eq!(left_of(&line, &[worst(), best_with(&json!({}))]), 48);
    assert_eq!(left_of(&line, &[worst(), best_with(&working(NOW.plus_ms(1)))]), 47);
    assert_eq!(left_of(&line, &[worst(), best_with(&json!({ "median_ms": 1000 }))]), 200);
    assert_eq!(left_of(&line, &[worst(), best_with(&json!({})), miner(3, 1500, &json!({}))]), 96);
}

#[test]
fn nothing_is_left_to_a_miner_that_is_not_clearly_better_or_not_on_schedule() {
    let line = line_of(300, 1, WEEK_SECS);
    for change in [
        json!({ "rating": 1499 }),
        json!({ "is_rated": false }),
        json!({ "until": NOW }),
        json!({ "paused": { "texts": true, "pictures": false } }),
        json!({ "activity": { "BackingOff": { "until_secs": NOW.secs() + 5 } } }),
        working(NOW),
    ] {
        assert_eq!(left_of(&line, &[worst(), best_with(&change)]), 0, "{change}");
    }
    let unrated = miner(1, 1500, &json!({ "is_rated": false }));
    assert_eq!(left_of(&line, &[unrated, best_with(&json!({}))]), 0);
}

#[test]
fn nothing_is_left_to_a_miner_whose_lead_is_within_the_margin_of_error() {
    let line = line_of(300, 1, WEEK_SECS);
    // The lead is 300 points, and 1.96 * hypot(108, 108) is 299.4.
    for (deviation, left) in [(108, 48), (109, 0)] {
        let change = json!({ "deviation": deviation });
        assert_eq!(left_of(&line, &[miner(1, 1400, &change), best_with(&change)]), left, "{deviation}");
    }
}

#[test]
fn od_5_a_task_is_left_for_at_most_half_of_its_wait_and_only_if_it_has_one_result() {
    let miners = [worst(), best_with(&json!({}))];
    assert_eq!(left_of(&line_of(300, 1, 3600), &miners), 6);
    assert_eq!(left_of(&line_of(300, 1, 40), &miners), 0);
    assert_eq!(left_of(&line_of(300, 2, WEEK_SECS), &miners), 0);
}

#[test]
fn chance_chooses_miners_only_for_tasks_that_rate_them() {
    let crowd = Crowd::new(
        [worst(), miner(2, 1410, &json!({})), miner(3, 1420, &json!({}))],
        START,
        OnDemandRules::default(),
    );
    let taken_by_worst = |copies| {
        let tasks = line_of(600, copies, WEEK_SECS).tasks.into_iter();
        tasks.filter_map(|(position, task)| crowd.choose(&[(position.task, task)], &worst()).task).count()
    };
    assert_eq!(taken_by_worst(1), 0);
    // A quarter of the tasks draw two of the three miners.
    assert!((70..=130).contains(&taken_by_worst(2)));
}

#[test]
fn tasks_that_were_left_are_read_again_after_a_minute_or_when_their_miner_falters() {
    let after_passing = |line: &Line| {
        let mut cursors = Cursors::default();
        cursors.pass_all(line, &worst(), &crowd_of(&[worst(), best_with(&json!({}))]));
        cursors
    };
    let start_of = |line: &Line, secs, best: &Value| {
        let mut cursors = after_passing(line).live(&worst(), NOW.plus_secs(secs));
        cursors.check_shortcut(&crowd_of(&[worst(), best_with(best)]));
        cursors.start().map(|cursor| cursor.after.task.0)
    };
    let batch = line_of(8, 1, WEEK_SECS);
    let on_time = working(NOW.plus_secs(900));
    assert_eq!(start_of(&batch, 59, &on_time), Some(7));
    assert_eq!(start_of(&batch, 60, &on_time), None);
    assert_eq!(start_of(&batch, 0, &working(NOW)), None);
    assert_eq!(start_of(&line_of(7, 1, WEEK_SECS), 0, &on_time), None, "less than a page");
    assert_eq!(start_of(&line_of(8, 1, 60), 20, &on_time), None, "they would fail meanwhile");
}

/// People have preferred the first of each pair 30 times in 40.
fn people_preferring(pairs: &[[u16; 2]]) -> Ratings {
    let mut tally = Tally::default();
    for pair in pairs.iter().map(|pair| pair.map(hotkey)) {
        for count in 0..40 {
            tally.add(&pair, Opinion::Prefer(pair[usize::from(count >= 30)]), pair[0]);
        }
    }
    Ratings::fit(&tally, &GlickoRules::default())
}

/// The numbers of the miners that would take a task with one result. It is reserved at `START`, and no longer at `NOW`.
fn takers_at(now: UnixMs, miners: &[Presence], people: &Ratings) -> Vec<u8> {
    let crowd =
        Crowd::new(miners.iter().copied(), now, OnDemandRules::default()).with_peoples_ratings(people);
    let line = line_of(1, 1, WEEK_SECS);
    let takes =
        |miner: &&Presence| crowd.choose_behind(&Backlog::default(), &line.in_turn(), miner).task.is_some();
    miners.iter().filter(takes).map(|miner| miner.hotkey.0[0]).collect()
}

#[test]
fn od_8_peoples_favourite_takes_the_place_of_the_judges_unless_it_fails_too_often() {
    let people = people_preferring(&[[1, 2]]);
    for (share, third_rating, taker) in [(1.0, 1550, 1), (0.7, 1550, 1), (0.65, 1550, 2), (1.0, 1800, 3)] {
        let miners = [
            miner(1, 1400, &json!({ "accepted_share": share })),
            best_with(&json!({})),
            miner(3, third_rating, &json!({})),
        ];
        for now in [START, NOW] {
            assert_eq!(takers_at(now, &miners, &people), [taker], "{share} {third_rating}");
        }
    }
}

#[test]
fn od_8_the_judge_orders_those_that_people_cannot_tell_apart() {
    let miners = [worst(), best_with(&json!({})), miner(3, 1550, &json!({}))];
    assert_eq!(takers_at(NOW, &miners, &people_preferring(&[[1, 2], [3, 2]])), [3]);
}

#[test]
fn od_8_no_task_is_left_by_everybody() {
    for seed in 0..300 {
        let mut random = SplitMix(seed);
        let mut below = |bound: u64| u16::try_from(random.bits() % bound).expect("a small bound");
        let mut miners = Vec::new();
        let mut pairs = Vec::new();
        for number in 0..6 {
            let changes =
                json!({ "accepted_share": f64::from(5 + below(6)) / 10.0, "is_rated": below(8) > 0 });
            miners.push(miner(number, 1000 + u32::from(below(1000)), &changes));
            pairs.push([number, (number + 1 + below(5)) % 6]);
        }
        let people = people_preferring(&pairs[usize::from(below(6))..]);
        assert_eq!(takers_at(START, &miners, &people).len(), 1, "seed {seed}");
        assert!(!takers_at(NOW, &miners, &people).is_empty(), "seed {seed}");
    }
}
