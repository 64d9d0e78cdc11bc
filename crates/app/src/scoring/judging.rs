//! Has a judge compare two results, and commits the verdict.

mod figures;
mod port;
mod rounds;
mod trouble;

use bytes::Bytes;
use futures_util::future::try_join;
use sn17_core::diagnosis::Loss;
use sn17_core::duel::{self, Ruled, Ruling};
use sn17_core::glicko::Outcome;
use sn17_core::judging::{
    Answer, FLAT_WINNER, Likeness, SAME_OBJECT, agreed, confirmed, ranking, unless_card,
};
use sn17_core::ledger::{Contest, Effect, LoadSpec};
use sn17_core::migrate::order::may_lack_rankings;
use sn17_core::state::{Duel, DuelNonce, DuelState, Entry, Key, Measurement, Prompt, Ranking, Verdict};
use sn17_core::task::judge_wait;
use sn17_core::task::knockout::{self, Comparison};
use sn17_core::transaction::event::Judging;
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::decisions::ratings;

use crate::competition::duels::publish_duel;
use crate::files::pictures::{Picture, whole_picture};
use crate::library::metadata::completed;
use crate::ports::{Delivery, Disposition, PortError, PortErrorKind, PortResult};
use crate::queue::follow_up::transact_and_follow_up;
use crate::scoring::migrate;
use crate::scoring::settling::scoring_prompt;
use crate::transaction::transact;
use crate::{App, LoadedPrompt};
use figures::Counted;
use rounds::{NoVerdict, Rounds};

pub(crate) use figures::Tally;
pub use figures::{DURATION_MS_MAX, Ground, JudgeFigures, Reply};
pub use port::{Judge, JudgeError, JudgeKind, Question};
pub use trouble::advice;

/// Seconds until a judge that is away is asked again.
pub const AWAY_SECS: u64 = 15;

/// One of the two results, with its measurements.
struct Entrant {
    hotkey: Hotkey,
    score: f64,
    /// How deep the object is, if known: `Likeness::sides`.
    sides: Option<f64>,
    /// What was measured when it was scored; none for results that another validator has scored.
    verdict: Option<Verdict>,
    measurement: Option<Box<Measurement>>,
}

/// The pictures of one result.
struct Exhibit<'a> {
    entrant: &'a Entrant,
    grid: Bytes,
    /// `None` if the result needs no confirmation.
    neutral: Option<Neutral>,
}

enum Neutral {
    Picture(Bytes),
    /// A competition's scorer has made no picture, because it took the judge for the built-in judge.
    LeftOut,
}

#[derive(Clone, Debug)]
pub enum Weighed {
    /// There is nothing to commit. Says what to do with the delivery.
    Over(Disposition),
    /// A verdict to commit with [`App::pronounce`].
    Found(Judgement),
}

/// A verdict that is not committed yet; see [`App::pronounce`].
#[derive(Clone, Debug)]
pub struct Judgement {
    case: Case,
    /// When a worker took the case up.
    began: UnixMs,
    ground: Ground,
    outcome: Outcome,
}

/// What a judgement is about.
#[derive(Clone, Debug)]
enum Case {
    Duel { nonce: DuelNonce, ruling: Ruling },
    Task { task: TaskId, pair: [Hotkey; 2], comparison: Comparison, is_awaited: bool },
}

/// The result of a comparison.
struct Weighing {
    outcome: Outcome,
    ground: Ground,
    /// Why, in the judge's words or ours.
    explanation: String,
    loss: Option<Loss>,
}

type Compared = Result<Weighing, NoVerdict>;

impl App {
    /// Tells a process that scores whether a vision model is the judge. Clients' tasks then wait for their queued comparisons.
    #[must_use]
    pub const fn with_vision_judge(mut self, has_vision_judge: bool) -> Self {
        self.has_vision_judge = has_vision_judge;
        self
    }

    /// Tells a process that scores whether the judge is the built-in one, which needs no neutral pictures. A network that names no judge
    /// may have a vision judge elsewhere.
    #[must_use]
    pub const fn with_built_in_judge(mut self, has_built_in_judge: bool) -> Self {
        self.has_built_in_judge = has_built_in_judge;
        self
    }

    /// Compares the two results that a delivery names: the judge does, or without one their metrics. The verdict is not
    /// committed yet, so that a failing store does not cause a second round of questions.
    ///
    /// # Errors
    /// Those of the ports. The delivery must be retried then.
    pub async fn weigh(&self, delivery: &Delivery, judge: Option<&dyn Judge>) -> PortResult<Weighed> {
        let is_last = delivery.receive_count >= self.policy.judge.attempts_max;
        let counted = judge.map(|judge| counting_judge(self, judge));
        let judge = counted.as_ref().map(|judge| judge as &dyn Judge);
        match delivery.effect {
            Effect::Judge(Contest::Duel(nonce)) => weigh_duel(self, nonce, judge, is_last).await,
            Effect::Judge(Contest::Task(task)) => {
                weigh_results(self, task, judge, delivery.receive_count, is_last).await
            }
            Effect::Score { .. } | Effect::Timer { .. } | Effect::Notify { .. } => {
                Ok(Weighed::Over(Disposition::Done))
            }
        }
    }

    /// Commits a verdict. Safe to repeat: what is decided does not change (DU-1).
    ///
    /// # Errors
    /// Those of the ports. The call must be repeated then.
    pub async fn pronounce(&self, judgement: &Judgement) -> PortResult<()> {
        let Judgement { case, began, ground, outcome } = judgement.clone();
        let judging =
            Judging { began, reason: ground.label(), outcome: (ground != Ground::Failed).then_some(outcome) };
        match case {
            Case::Duel { nonce, ruling } => {
                if transact(self, move |tx| duel::rule(tx, nonce, &ruling, judging)).await? == Ruled::Now {
                    self.judging.note_verdict(ground, outcome);
                }
                publish_duel(self, nonce).await
            }
            Case::Task { task, pair, comparison, is_awaited } => {
                transact_and_follow_up(self, move |tx| {
                    if tx.policy.rates_by_clients_tasks() {
                        ratings::compare(tx, task, pair, comparison, judging)
                    } else {
                        knockout::compare(tx, task, pair, comparison, judging).map(drop)
                    }
                })
                .await?;
                if is_awaited {
                    transact_and_follow_up(self, move |tx| judge_wait::await_next(tx, task)).await?;
                }
                self.judging.note_verdict(ground, outcome);
                Ok(())
            }
        }
    }

    /// This process's statistics about its judge.
    pub fn judge_figures(&self) -> JudgeFigures {
        self.judging.figures()
    }
}

fn counting_judge<'a>(app: &'a App, judge: &'a dyn Judge) -> Counted<'a> {
    Counted { judge, tally: &app.judging, host: &app.host, rules: &app.policy.judge }
}

async fn weigh_duel(
    app: &App,
    nonce: DuelNonce,
    judge: Option<&dyn Judge>,
    is_last: bool,
) -> PortResult<Weighed> {
    let began = app.now();
    let view = app.ports.ledger.read(began, LoadSpec::keys([Key::Duel(nonce)])).await?;
    let Some((_, duel)) = view.duel(nonce) else { return Ok(Weighed::Over(Disposition::Done)) };
    let found = |ruling, ground, outcome| {
        Weighed::Found(Judgement { case: Case::Duel { nonce, ruling }, began, ground, outcome })
    };
    let decision = match (&duel.state, duel.plain_outcome()) {
        (DuelState::Awaiting { .. }, Some((outcome, why))) => {
            let is_copy = outcome == Outcome::Draw && duel.sides().iter().all(|side| is_in(&side.entry));
            let ground = if is_copy { Ground::Same } else { Ground::Missing };
            Weighing { outcome, ground, explanation: duel.explained(why), loss: None }
        }
        (DuelState::Awaiting { .. }, None) => match compare_sides(app, nonce, duel, judge).await? {
            Ok(decision) => decision,
            Err(NoVerdict::TooLate) => return Ok(Weighed::Over(Disposition::Done)),
            Err(NoVerdict::Failed(error)) if error.is_final(is_last) => {
                let ruling = Ruling::Failed { reason: error.to_string() };
                tracing::warn!(duel = %nonce, %error, "two results could not be compared");
                return Ok(found(ruling, Ground::Failed, Outcome::Draw));
            }
            Err(NoVerdict::Failed(error)) => return Ok(later(nonce, &error)),
        },
        // Decided by an earlier delivery, which may have failed before it published the record.
        (DuelState::Judged { .. }, _) => {
            return publish_duel(app, nonce).await.map(|()| Weighed::Over(Disposition::Done));
        }
        (DuelState::Open | DuelState::Void { .. }, _) => return Ok(Weighed::Over(Disposition::Done)),
    };
    let Weighing { outcome, ground, explanation, loss } = decision;
    Ok(found(Ruling::Decided { outcome, explanation, loss }, ground, outcome))
}

async fn compare_sides(
    app: &App,
    nonce: DuelNonce,
    duel: &Duel,
    judge: Option<&dyn Judge>,
) -> PortResult<Compared> {
    let pair = duel.sides().map(|side| side.hotkey);
    let scores = duel.sides().map(|side| match side.entry {
        Entry::Delivered { score, .. } => score,
        Entry::Awaited | Entry::Missing { .. } => 0.0,
    });
    let Some(entrants) = load_entrants(app, duel.task, pair, scores, Likeness::looks_the_same).await? else {
        return Ok(Ok(Weighing::draw(Ground::Same, SAME_OBJECT)));
    };
    let rounds = judge.map(|judge| Rounds { app, judge, seed: nonce.0, waiting_task: None });
    compare(app, duel.task, &duel.prompt, &entrants, [None, None], rounds).await
}

async fn weigh_results(
    app: &App,
    id: TaskId,
    judge: Option<&dyn Judge>,
    attempt: u32,
    is_last: bool,
) -> PortResult<Weighed> {
    let began = app.now();
    let view = app.ports.ledger.read(began, LoadSpec::keys([Key::Task(id)])).await?;
    let Some((_, task)) = view.task(id) else { return Ok(Weighed::Over(Disposition::Done)) };
    // The judge's answers cost money, and nothing depends on them once the task has ended.
    if !task.has_contest() || task.is_over(app.now()) {
        return Ok(Weighed::Over(Disposition::Done));
    }
    let mut task = task.clone();
    if may_lack_rankings(&task, &app.policy) {
        task = completed(app, id, task).await?;
    }
    let Some(contest) = task.contest(&app.policy) else { return Ok(Weighed::Over(Disposition::Done)) };
    let rankings =
        contest.map(|result| result.ranking.as_ref().filter(|_| app.policy.judges_by_stored_metrics()));
    let pair = contest.map(|result| result.hotkey);
    let scores = contest.map(|result| result.score);
    let is_awaited = judge.is_some_and(|judge| judge.kind() != JudgeKind::BuiltIn);
    // The earlier of two copies keeps the credit even if they look different, or a new colour would make a stolen result the thief's own.
    let (comparison, ground, outcome) = match load_entrants(app, id, pair, scores, Likeness::is_same).await? {
        None => (Comparison::Same, Ground::Same, Outcome::Draw),
        Some(entrants) => {
            let seed = task.created.secs();
            let rounds =
                judge.map(|judge| Rounds { app, judge, seed, waiting_task: is_awaited.then_some(id) });
            let compared = compare(app, id, &task.prompt, &entrants, rankings, rounds).await?;
            if is_awaited && let Err(cause) = &compared {
                rounds::limit_wait(app, id, cause, attempt).await;
            }
            match compared {
                Ok(Weighing { outcome, ground, .. }) => (Comparison::Judged(outcome), ground, outcome),
                Err(NoVerdict::Failed(error)) if error.is_final_for_client(is_last) => {
                    tracing::warn!(task.id = %id, %error, "two results could not be compared");
                    (Comparison::Judged(Outcome::Draw), Ground::Failed, Outcome::Draw)
                }
                Err(NoVerdict::Failed(error)) => return Ok(later(id, &error)),
                Err(NoVerdict::TooLate) => {
                    tracing::warn!(task.id = %id, "a comparison was skipped, because the task ends before the judge can respond");
                    return Ok(Weighed::Over(Disposition::Done));
                }
            }
        }
    };
    let case = Case::Task { task: id, pair, comparison, is_awaited };
    Ok(Weighed::Found(Judgement { case, began, ground, outcome }))
}

/// Both results. None if they are the same file, or copies.
async fn load_entrants(
    app: &App,
    task: TaskId,
    pair: [Hotkey; 2],
    scores: [f64; 2],
    are_copies: fn(&Likeness, &Likeness) -> bool,
) -> PortResult<Option<[Entrant; 2]>> {
    let load = LoadSpec::keys(pair.map(|hotkey| Key::Submission(task, hotkey)));
    let view = app.ports.ledger.read(app.now(), load).await?;
    let submissions = pair.map(|hotkey| view.submission(task, &hotkey).map(|(_, submission)| submission));
    let likeness = submissions.map(|submission| submission.and_then(|one| one.likeness.as_ref()));
    let is_one_file = matches!(submissions, [Some(first), Some(second)] if first.sha256 == second.sha256);
    let is_alike = matches!(likeness, [Some(first), Some(second)] if are_copies(first, second));
    if is_one_file || is_alike {
        return Ok(None);
    }
    let entrant = |at: usize| Entrant {
        hotkey: pair[at],
        score: scores[at],
        sides: likeness[at].map(|likeness| likeness.sides),
        verdict: submissions[at].and_then(|submission| submission.state.verdict().copied()),
        measurement: submissions[at].and_then(|submission| submission.measurement.clone()),
    };
    Ok(Some([entrant(0), entrant(1)]))
}

/// Finds out which result is worse. Without a judge their metrics decide. A judge is asked as the policy says: in both
/// orders, and after a win once more with neutral pictures. A win by a flat object, such as a picture on a card,
/// becomes a draw.
async fn compare(
    app: &App,
    task: TaskId,
    prompt: &Prompt,
    [left, right]: &[Entrant; 2],
    rankings: [Option<&Ranking>; 2],
    rounds: Option<Rounds<'_>>,
) -> PortResult<Compared> {
    let Some(rounds) = rounds else { return Ok(Ok(compare_metrics(app, left, right, rankings))) };
    // The built-in judge would run the models again, on views that depend on how each object is turned.
    if rounds.judge.kind() == JudgeKind::BuiltIn && left.verdict.and(right.verdict).is_some() {
        if app.policy.judges_by_stored_metrics() {
            return Ok(Ok(compare_metrics(app, left, right, rankings)));
        }
        let (one, other) =
            try_join(measurement_of(app, task, left), measurement_of(app, task, right)).await?;
        if let Some(stored) = one.zip(other).and_then(|(one, other)| one.paired_with(other)) {
            return Ok(Ok(compare_metrics(app, left, right, stored.each_ref().map(Some))));
        }
    }
    let case = async {
        let prompt = scoring_prompt(app, prompt).await?;
        PortResult::Ok((prompt, load_exhibit(app, task, left).await?, load_exhibit(app, task, right).await?))
    };
    let (prompt, first, second) = match case.await {
        Ok(case) => case,
        Err(error) if error.kind == PortErrorKind::NotFound => {
            return Ok(Err(JudgeError::Unavailable(error.to_string()).into()));
        }
        Err(error) => return Err(error),
    };
    Ok(ask_about(rounds, &prompt, &first, &second).await)
}

async fn measurement_of(app: &App, task: TaskId, entrant: &Entrant) -> PortResult<Option<Measurement>> {
    match entrant.measurement.as_deref() {
        Some(measurement) => Ok(Some(measurement.clone())),
        None => migrate::measurement(app, task, entrant.hotkey).await,
    }
}

fn compare_metrics(app: &App, left: &Entrant, right: &Entrant, rankings: [Option<&Ranking>; 2]) -> Weighing {
    let Some((first, second)) = left.verdict.zip(right.verdict) else {
        return Weighing::draw(Ground::Judge, "another validator scored one of the results");
    };
    let rules = &app.policy.judge;
    let Answer { worst, issues, loss } = ranking::judge([&first, &second], rankings, &app.policy);
    let outcome = worst.outcome();
    if unless_card(outcome, left.sides, right.sides, rules.sides_ratio_min) == outcome {
        Weighing { outcome, ground: Ground::Judge, explanation: issues, loss }
    } else {
        Weighing::flat()
    }
}

async fn ask_about(
    rounds: Rounds<'_>,
    prompt: &LoadedPrompt,
    first: &Exhibit<'_>,
    second: &Exhibit<'_>,
) -> Compared {
    let Rounds { app, judge, .. } = rounds;
    let rules = &app.policy.judge;
    let is_checked = rules.neutral && judge.kind() != JudgeKind::BuiltIn;
    let neutral = first.neutral.as_ref().zip(second.neutral.as_ref()).filter(|_| is_checked);
    let shown = match neutral {
        Some((Neutral::Picture(first), Neutral::Picture(second))) => Some((first, second)),
        Some(_) | None => None,
    };
    // A win does not count without its confirmation, so both rounds must fit.
    rounds.reserve_time(if shown.is_some() { 2 } else { 1 }).await?;
    if judge.kind() != JudgeKind::BuiltIn {
        app.canaries.check(prompt, &first.grid, app.random(), judge, rules, &app.judging).await?;
    }
    let plain = ask_both_ways(rounds, prompt, [&first.grid, &second.grid]).await?;
    let decided = plain.outcome;
    let [left, right] = [first.entrant, second.entrant];
    if unless_card(decided, left.sides, right.sides, rules.sides_ratio_min) != decided {
        return Ok(Weighing::flat());
    }
    if neutral.is_none() || decided == Outcome::Draw {
        return Ok(plain);
    }
    // Without both pictures, only a clear lead in the score lets the win stand.
    let mut on_neutral = Outcome::Draw;
    if let Some((first, second)) = shown {
        rounds.reserve_time(1).await?;
        on_neutral = ask_both_ways(rounds, prompt, [first, second]).await?.outcome;
    } else {
        tracing::warn!(
            "a result was scored for the built-in judge, and has no neutral image; if this goes on, set the scorer's judge"
        );
    }
    let stands = confirmed(decided, on_neutral, left.score, right.score, rules.score_lead_min);
    if stands == decided {
        Ok(plain)
    } else if shown.is_some() {
        Ok(Weighing::draw(Ground::Neutral, "the neutral images do not confirm the verdict"))
    } else {
        Ok(Weighing::draw(Ground::Neutral, "the scorer made no neutral image that could confirm the verdict"))
    }
}

async fn ask_both_ways(rounds: Rounds<'_>, prompt: &LoadedPrompt, pictures: [&Bytes; 2]) -> Compared {
    let (forward, swapped) = rounds.ask(prompt, pictures).await?;
    let outcome = forward.worst.outcome();
    if swapped.is_none_or(|swapped| agreed(outcome, swapped.worst.outcome_swapped()) == outcome) {
        Ok(Weighing { outcome, ground: Ground::Judge, explanation: forward.issues, loss: forward.loss })
    } else {
        Ok(Weighing::draw(Ground::Orders, "the judge contradicts itself when the order is swapped"))
    }
}

async fn load_exhibit<'a>(app: &App, task: TaskId, entrant: &'a Entrant) -> PortResult<Exhibit<'a>> {
    let read = |picture| whole_picture(app, task, entrant.hotkey, picture);
    let grid = read(Picture::Grid).await?.ok_or_else(|| {
        let miner = sn17_core::ss58::encode(&entrant.hotkey);
        PortError::new(PortErrorKind::NotFound, format!("no images of {miner} for task {task}"))
    })?;
    let neutral = if app.policy.judge.neutral { read(Picture::Neutral).await? } else { None };
    let neutral = match neutral {
        // Only a scorer that looks for tricks measures the sides.
        Some(picture) if picture.is_empty() => entrant.sides.map(|_| Neutral::LeftOut),
        Some(picture) if migrate::is_placeholder(&picture) => Some(Neutral::LeftOut),
        picture => picture.map(Neutral::Picture),
    };
    Ok(Exhibit { entrant, grid, neutral })
}

impl Weighing {
    fn draw(ground: Ground, why: &str) -> Self {
        Self { outcome: Outcome::Draw, ground, explanation: why.to_owned(), loss: None }
    }

    fn flat() -> Self {
        Self::draw(Ground::Sides, FLAT_WINNER)
    }
}

const fn is_in(entry: &Entry) -> bool {
    matches!(entry, Entry::Delivered { .. })
}

fn later(what: impl std::fmt::Display, error: &JudgeError) -> Weighed {
    // All duels wait for a judge that is away; a line for each would flood the log.
    if !matches!(error, JudgeError::Away(_)) {
        tracing::warn!(contest = %what, %error, "two results could not be compared, trying again");
    }
    Weighed::Over(match error {
        JudgeError::Throttled { retry_after_secs, .. } => Disposition::PutOff(*retry_after_secs),
        JudgeError::Away(_) => Disposition::PutOff(AWAY_SECS),
        JudgeError::Invalid(_) | JudgeError::Unavailable(_) | JudgeError::OutOfTime => Disposition::Retry,
    })
}
