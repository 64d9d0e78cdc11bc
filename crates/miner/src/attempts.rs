//! Makes the result of one task: generates, checks, and tries again while the task lasts.

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Duration;

use sn17_app::Scorer;
use sn17_wire::synapse::ProtocolTask;
use tokio::time::Instant;

use super::precheck::{self, Flaw};
use super::rules::Rules;
use crate::ending::Ending;
use crate::events::Event;
use sn17_generator::{Diagnosis, GENERATED_WITHIN, Generator, Made, OtherKindOnly};

/// Number of objects that are made for a task at most, unless `--attempts` says otherwise.
pub(super) const OBJECTS: NonZeroUsize = NonZeroUsize::new(3).expect("it is not 0");
/// Pause after the generator's first failure. It doubles with each further one.
const RETRY_FIRST: Duration = Duration::from_millis(500);
/// Maximum pause between two failures: the task does not wait for long.
const RETRY_MAX: Duration = Duration::from_secs(15);

/// How hard a miner tries.
#[derive(Clone)]
pub(super) struct Attempts {
    pub(super) objects_max: NonZeroUsize,
    pub(super) within: Duration,
    /// Scores objects before they are submitted.
    pub(super) scorer: Option<Arc<dyn Scorer>>,
}

impl Default for Attempts {
    fn default() -> Self {
        Self { objects_max: OBJECTS, within: GENERATED_WITHIN, scorer: None }
    }
}

impl Attempts {
    /// The defaults for a generator, without a scorer.
    pub(super) fn of(generator: &Generator) -> Self {
        let objects_max = if generator.is_paid() { NonZeroUsize::MIN } else { OBJECTS };
        Self { objects_max, within: generator.timeout(), ..Self::default() }
    }

    /// The first object without a flaw; else the best one that is worth submitting.
    pub(super) async fn make(
        &self,
        generator: &Generator,
        task: &ProtocolTask,
        rules: &Rules,
        report: &impl Fn(Event<'_>),
    ) -> Ending {
        let deadline = Instant::now() + self.within;
        let mut flawed: Vec<(Made, Flaw)> = Vec::new();
        let mut task = task.clone();
        let mut why = "the network would reject the generated object".to_owned();
        let without_object = loop {
            let Made { spz, original, took } = match self.one(generator, &task, deadline, report).await {
                Ok(Some(made)) => made,
                Ok(None) => {
                    why = generator.why_nothing(task.kind).to_owned();
                    // A server that catches its own errors answers so, too.
                    break if generator.is_built_in() { Ending::Passed } else { Ending::Failed };
                }
                Err(error) => {
                    why = format!("{error:#}");
                    break if error.is::<OtherKindOnly>() { Ending::Passed } else { Ending::Failed };
                }
            };
            let spz = precheck::fitted(spz, &rules.submissions).await;
            if generator.is_built_in() {
                return Ending::Object(spz, original);
            }
            if flawed.iter().any(|(earlier, _)| earlier.spz == spz) {
                report(Event::Failed("the generator makes the same object with another seed".to_owned()));
                break Ending::Failed;
            }
            let Err(flaw) = precheck::examine(&spz, &task, rules, self.scorer.as_deref()).await else {
                return Ending::Object(spz, original);
            };
            let goes_on = generator.may_differ()
                && flawed.len() + 1 < self.objects_max.get()
                && Instant::now() + took < deadline;
            let next = if goes_on { "; trying another seed" } else { "" };
            let remedy = flaw.remedy.map(|remedy| format!(" (remedy: {remedy})")).unwrap_or_default();
            report(Event::Failed(format!("{}{remedy}{next}", flaw.reason)));
            flawed.push((Made { spz, original, took }, flaw));
            if !goes_on {
                break Ending::Failed;
            }
            // Not at random: a client's seed gives the same object next time, and a restarted miner finds its paid job.
            let [a, b, c, ..] = sn17_app::sha256(task.id.as_bytes());
            task.seed = Some(task.seed.map_or(u32::from_le_bytes([a, b, c, 0]), |seed| seed.wrapping_add(1)));
        };
        let refused = flawed.last().map(|(_, flaw)| Ending::Refused(flaw.reason.clone()));
        let worthy = flawed.into_iter().filter_map(|(made, flaw)| Some((made, flaw.worth?)));
        if let Some((best, _)) = worthy.max_by(|one, other| one.1.total_cmp(&other.1)) {
            return Ending::Object(best.spz, best.original);
        }
        report(Event::Failed(format!("skipping the task with an empty result: {why}")));
        refused.unwrap_or(without_object)
    }

    /// Asks for one object, and again after each failure until the deadline.
    async fn one(
        &self,
        generator: &Generator,
        task: &ProtocolTask,
        deadline: Instant,
        report: &impl Fn(Event<'_>),
    ) -> anyhow::Result<Option<Made>> {
        let mut wait = RETRY_FIRST;
        loop {
            let error = match tokio::time::timeout_at(deadline, generator.make(task)).await {
                Ok(Ok(made)) => return Ok(made),
                Ok(Err(error)) => error,
                Err(_) => {
                    anyhow::anyhow!(
                        "the generator did not respond within {} s; increase --timeout",
                        self.within.as_secs()
                    )
                }
            };
            let is_final = Diagnosis::of(&error).is_permanent;
            if !generator.may_differ() || is_final || Instant::now() + wait >= deadline {
                return Err(error);
            }
            report(Event::Failed(format!("trying again: {error:#}")));
            tokio::time::sleep(wait).await;
            wait = (wait * 2).min(RETRY_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use sn17_app::{Scored, ScoringJob};
    use sn17_core::acceptance::Breach;
    use sn17_core::diagnosis::Cause;
    use sn17_core::scoring::metrics_with_score;
    use sn17_core::settle::Finding;
    use sn17_splat::procedural::{Quality, object};
    use sn17_splat::{Splats, encode_ply};
    use sn17_wire::synapse::PromptKind;

    use super::*;
    use sn17_generator::{GeneratorArgs, network_splat};
    use sn17_test_support::mock_server::{Mock, answer};
    use sn17_test_support::steady_clock;

    fn lamp(seed: u64) -> Splats {
        object("a lamp", Quality::Intact, seed)
    }

    fn faint(seed: u64) -> Splats {
        let lamp = lamp(seed);
        Splats { opacities: vec![-12.0; lamp.len()], ..lamp }
    }

    fn flat(seed: u64) -> Splats {
        let mut lamp = lamp(seed);
        lamp.positions.iter_mut().for_each(|position| position[2] = 0.0);
        lamp
    }

    fn sent(splats: Splats) -> Vec<u8> {
        answer(200, "", &encode_ply(&splats).unwrap())
    }

    fn submitted(splats: Splats) -> Ending {
        Ending::Object(network_splat(&encode_ply(&splats).unwrap()).unwrap(), None)
    }

    /// What a generator with these answers comes to, the last of them again and again; the seeds that it got, and what was
    /// reported.
    async fn ending(
        attempts: Attempts,
        seed: Option<u32>,
        answers: Vec<Vec<u8>>,
    ) -> (Ending, Vec<Option<u32>>, String) {
        let count = AtomicUsize::new(0);
        let server = Mock::start(move |_| {
            answers[count.fetch_add(1, Ordering::Relaxed).min(answers.len() - 1)].clone()
        })
        .await;
        let generator = Generator::all_of(&[server.url()], &GeneratorArgs::default()).unwrap();
        let said = Mutex::new(String::new());
        let report = |event: Event<'_>| said.lock().unwrap().push_str(&format!("{event:?}"));
        let task =
            ProtocolTask { seed, kind: PromptKind::Text, id: "1".to_owned(), prompt: "a lamp".to_owned() };
        let ending = attempts.make(&generator, &task, &Rules::default(), &report).await;
        let seed = |body: &[u8]| str::from_utf8(body).unwrap().split_once("seed=")?.1.parse().ok();
        (ending, server.asked().iter().map(|asked| seed(&asked.body)).collect(), said.into_inner().unwrap())
    }

    #[tokio::test]
    async fn a_generator_is_asked_again_while_the_task_lasts() {
        let (made, seeds, said) =
            ending(Attempts::default(), None, vec![answer(503, "", b"busy"), sent(lamp(1))]).await;
        assert!(made == submitted(lamp(1)) && seeds == [None; 2] && said.contains("trying again"), "{said}");

        steady_clock::start();
        let hasty = Attempts { within: Duration::from_secs(3), ..Attempts::default() };
        let (made, seeds, said) = ending(hasty, None, vec![answer(200, "", b"<html>")]).await;
        assert!(made == Ending::Failed && seeds.len() > 1, "{said}");
        assert!(said.contains("skipping the task with an empty result"), "{said}");
    }

    #[tokio::test]
    async fn an_empty_answer_is_a_failure_but_a_pass_on_purpose_is_not_and_each_says_why() {
        for (name, kind, expected, why) in [
            ("true {prompt}", PromptKind::Text, Ending::Failed, "response is empty"),
            ("sh -c ': > {out}' {image}", PromptKind::Image, Ending::Failed, "response is empty"),
            ("true {prompt}", PromptKind::Image, Ending::Passed, "takes text only"),
            ("builtin:procedural", PromptKind::Image, Ending::Passed, "does not support image prompts"),
            ("builtin:known-only", PromptKind::Text, Ending::Passed, "does not know this object"),
        ] {
            let said = Mutex::new(String::new());
            let report = |event: Event<'_>| said.lock().unwrap().push_str(&format!("{event:?}"));
            let task = ProtocolTask { seed: None, kind, id: "1".to_owned(), prompt: "idea".to_owned() };
            let generator = Generator::all_of(&[name.to_owned()], &GeneratorArgs::default()).unwrap();
            let ending = Attempts::default().make(&generator, &task, &Rules::default(), &report).await;
            let said = said.into_inner().unwrap();
            assert!(ending == expected && said.contains(why), "{name}: {ending:?}, {said}");
        }
    }

    #[tokio::test]
    async fn after_a_flaw_another_seed_is_tried() {
        let answers = vec![sent(faint(1)), sent(flat(2)), sent(lamp(3))];
        let (made, seeds, said) = ending(Attempts::default(), Some(7), answers).await;
        assert!(
            made == submitted(lamp(3)) && said.contains("transparent") && said.contains("flat"),
            "{said}"
        );
        assert_eq!(seeds, [7, 8, 9].map(Some));

        let (made, seeds, _) =
            ending(Attempts::default(), None, (1..=4).map(faint).map(sent).collect()).await;
        assert!(matches!(made, Ending::Refused(reason) if reason.contains("transparent")));
        assert!(matches!(seeds[..], [None, Some(second), Some(third)] if second != third), "{seeds:?}");
    }

    #[tokio::test]
    async fn a_flat_object_is_better_than_none_and_a_seed_without_effect_ends_the_attempts() {
        let (made, seeds, said) = ending(Attempts::default(), None, vec![sent(flat(1))]).await;
        assert!(made == submitted(flat(1)) && seeds.len() == 2 && said.contains("the same object"), "{said}");
    }

    /// Gives these scores, one after the other; none is a failure of the scoring.
    struct Scores(Mutex<std::vec::IntoIter<Option<f64>>>);

    #[async_trait::async_trait]
    impl Scorer for Scores {
        async fn score(&self, job: ScoringJob) -> Scored {
            let Some(score) = self.0.lock().unwrap().next().unwrap() else {
                return Finding::Failed { reason: "out of memory".to_owned() }.into();
            };
            let metrics = metrics_with_score(score, &job.rules);
            Finding::Measured { metrics, synthetic: false, models: Default::default(), likeness: None }.into()
        }
    }

    #[tokio::test]
    async fn a_trick_is_named_and_not_submitted() {
        struct Flat;
        #[async_trait::async_trait]
        impl Scorer for Flat {
            async fn score(&self, job: ScoringJob) -> Scored {
                let mut scored = Scores(Mutex::new(vec![Some(0.9)].into_iter())).score(job).await;
                scored.remarks.refusal =
                    Some(Breach { cause: Cause::Flat, words: "flat: it is a card".to_owned() });
                scored
            }
        }
        let attempts = Attempts { scorer: Some(Arc::new(Flat)), ..Attempts::default() };
        let (made, _, said) = ending(attempts, None, (1..=3).map(lamp).map(sent).collect()).await;
        assert!(said.contains("; flat: it is a card (remedy: generate a closed object"), "{said}");
        assert!(matches!(made, Ending::Refused(reason) if reason.ends_with("; flat: it is a card")));
    }

    #[tokio::test]
    async fn a_score_decides_what_is_submitted() {
        for (scores, expected) in [
            (vec![Some(0.5), Some(0.61)], Some(2)),
            (vec![Some(0.56), Some(0.59), Some(0.3)], Some(2)),
            (vec![Some(0.54), Some(0.3), Some(0.3)], None),
            (vec![None], Some(1)),
        ] {
            let scorer = Arc::new(Scores(Mutex::new(scores.clone().into_iter())));
            let attempts = Attempts { scorer: Some(scorer), ..Attempts::default() };
            let (made, seeds, _) = ending(attempts, None, (1..=3).map(lamp).map(sent).collect()).await;
            let is_expected =
                expected.map_or(matches!(made, Ending::Refused(_)), |seed| made == submitted(lamp(seed)));
            assert!(is_expected && seeds.len() == scores.len(), "{scores:?}");
        }
    }
}
