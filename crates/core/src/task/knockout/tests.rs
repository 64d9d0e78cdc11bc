use super::*;
use crate::UnixMs;
use crate::glicko::Outcome;
use crate::ledger::{Change, DecisionId, Stored};
use crate::policy::Policy;
use crate::record::Versioned;
use crate::state::{Item, Key, KeyHash, Priority, Prompt, TaskResult, TaskState};
use crate::task::NewTask;
use crate::transaction::Snapshot;

const ID: TaskId = TaskId(17);
const NOW: UnixMs = UnixMs(1_000_000);
const FIRST_WINS: Comparison = Comparison::Judged(Outcome::Left);
const SECOND_WINS: Comparison = Comparison::Judged(Outcome::Right);
const DRAW: Comparison = Comparison::Judged(Outcome::Draw);

/// A task, and the verdicts that have counted. Results are numbered in their order of arrival.
#[derive(Clone)]
struct Knockout {
    task: Task,
    /// The record of a task from store format 7.
    entry: Option<String>,
    verdicts: Vec<([u8; 2], Comparison)>,
}

impl Knockout {
    fn new() -> Self {
        let prompt = Prompt::Text("a robot".to_owned());
        let new = NewTask::new(ID, prompt, KeyHash([3; 32]));
        Self {
            task: Task::new(&new, Priority::Normal, NOW, &Policy::default().tasks),
            entry: None,
            verdicts: Vec::new(),
        }
    }

    fn with_result(mut self, rating: u8) -> Self {
        let hotkey = Hotkey([u8::try_from(self.task.results.len()).unwrap(); 32]);
        self.task
            .results
            .push(TaskResult { rating: f64::from(rating), ..TaskResult::new(hotkey, 0.8, String::new(), 1) });
        self
    }

    fn with_verdict(mut self, pair: [u8; 2], comparison: Comparison) -> Self {
        let mut snapshot = Snapshot::default();
        let stored =
            Stored { rev: 1, decision: DecisionId(1), expires: None, item: Item::Task(self.task.clone()) };
        snapshot.items.insert(Key::Task(ID), Some(stored));
        let entry = self.entry.clone().map(|value| Versioned { rev: 1, value });
        snapshot.records.insert(("entry", format!("{}/{:032x}", "03".repeat(16), !ID.0)), entry);
        let policy = Policy::default();
        let mut tx = Transaction::new(&snapshot, NOW, &policy);
        if record_verdict(&mut tx, ID, pair.map(|number| Hotkey([number; 32])), comparison).unwrap() {
            self.verdicts.push((pair, comparison));
        }
        let changes = tx.into_changes();
        for write in changes.items {
            let Change::Put(Item::Task(task), _) = write.change else { panic!("not a task") };
            self.task = task;
        }
        assert_eq!(changes.records, []);
        self
    }

    fn order(&self) -> Vec<u8> {
        let results = self.task.best_first(&Merits::SCORES);
        assert_eq!(results.first().copied(), self.task.best());
        results.into_iter().map(number).collect()
    }

    /// A result, and all results that a chain of draws or copies connects with that result.
    fn equals(&self, result: u8) -> Vec<u8> {
        let mut equals = vec![result];
        for _ in &self.verdicts {
            for (pair, comparison) in &self.verdicts {
                let is_equal = matches!(*comparison, DRAW | Comparison::Same);
                if is_equal && equals.contains(&pair[0]) != equals.contains(&pair[1]) {
                    equals.extend(pair);
                }
            }
        }
        equals
    }

    fn check_order(&self) {
        let mut order = self.order();
        order.retain(|result| self.task.results[usize::from(*result)].standing != TaskRank::Duplicate);
        for ([first, second], comparison) in &self.verdicts {
            let (winners, losers) = match *comparison {
                FIRST_WINS => (self.equals(*first), self.equals(*second)),
                SECOND_WINS => (self.equals(*second), self.equals(*first)),
                DRAW | Comparison::Same => continue,
            };
            let last_winner = order.iter().rposition(|result| winners.contains(result)).unwrap();
            let first_loser = order.iter().position(|result| losers.contains(result)).unwrap();
            assert!(last_winner < first_loser, "{order:?} contradicts {:?}", self.verdicts);
        }
    }

    /// Tries every verdict on every pair that can be next. A task can end at any point, so each state is checked.
    fn check_continuations(&self) -> usize {
        self.check_order();
        let Some(pair) = self.task.contest(&Policy::default()) else { return 1 };
        let pair = pair.map(number);
        let verdicts = [FIRST_WINS, SECOND_WINS, DRAW, Comparison::Same];
        verdicts
            .into_iter()
            .map(|verdict| self.clone().with_verdict(pair, verdict).check_continuations())
            .sum()
    }

    /// Lets results with these ratings arrive in every order. Returns the number of complete histories.
    fn check_arrivals(&self, ratings: &[u8], judges_between_arrivals: bool) -> usize {
        if ratings.is_empty() {
            return self.check_continuations();
        }
        self.check_order();
        let mut histories = 0;
        if let Some(pair) = self.task.contest(&Policy::default()).filter(|_| judges_between_arrivals) {
            for verdict in [FIRST_WINS, SECOND_WINS, DRAW, Comparison::Same] {
                histories +=
                    self.clone().with_verdict(pair.map(number), verdict).check_arrivals(ratings, true);
            }
            return histories;
        }
        for next in 0..ratings.len() {
            let mut rest = ratings.to_vec();
            histories +=
                self.clone().with_result(rest.remove(next)).check_arrivals(&rest, judges_between_arrivals);
        }
        histories
    }
}

const fn number(result: &TaskResult) -> u8 {
    result.hotkey.0[0]
}

fn with_ratings(ratings: &[u8]) -> Knockout {
    ratings.iter().copied().fold(Knockout::new(), Knockout::with_result)
}

#[test]
fn the_order_agrees_with_the_verdicts_for_every_arrival_and_rating() {
    for judges_between_arrivals in [true, false] {
        let histories = Knockout::new().check_arrivals(&[1, 2, 3, 4, 5], judges_between_arrivals);
        assert_eq!(histories, 120 * 4_usize.pow(4));
    }
}

#[test]
fn a_result_that_drew_with_a_loser_ranks_below_the_winner() {
    let knockout = with_ratings(&[4, 3, 2, 1]).with_verdict([0, 1], DRAW).with_verdict([0, 2], SECOND_WINS);
    let knockout = knockout.with_verdict([2, 3], DRAW);
    assert_eq!(knockout.order(), [2, 3, 0, 1]);
}

#[test]
fn the_leader_can_be_the_second_of_a_pair() {
    let knockout = with_ratings(&[4, 3, 2, 1]).with_verdict([0, 1], SECOND_WINS).with_verdict([2, 1], DRAW);
    assert_eq!(knockout.with_verdict([3, 2], FIRST_WINS).order(), [3, 1, 2, 0]);
}

#[test]
fn the_depths_in_an_old_record_grow_on() {
    let mut knockout =
        with_ratings(&[1, 2, 3, 4]).with_verdict([1, 0], SECOND_WINS).with_verdict([0, 2], SECOND_WINS);
    let depth = std::mem::take(&mut knockout.task.results[1].depth);
    knockout.entry = Some(format!(r#"{{"depths":[["{}",{depth}]],"shelving":"Unfiled"}}"#, "01".repeat(32)));
    assert_eq!(knockout.with_verdict([2, 3], SECOND_WINS).order(), [3, 2, 0, 1]);
}

#[test]
fn a_verdict_without_the_leader_does_not_count() {
    let knockout = with_ratings(&[1, 2, 3, 4]).with_verdict([1, 0], FIRST_WINS);
    assert_eq!(knockout.clone().with_verdict([3, 2], FIRST_WINS).task, knockout.task);
}

#[test]
fn a_vote_for_the_worst_result_puts_that_result_first() {
    let mut knockout =
        with_ratings(&[3, 2, 1]).with_verdict([0, 1], SECOND_WINS).with_verdict([1, 2], SECOND_WINS);
    assert_eq!(knockout.order(), [2, 1, 0]);
    knockout.task.state = TaskState::Success { ended: NOW, best: Hotkey([0; 32]) };
    assert_eq!(knockout.order(), [0, 2, 1]);
}
