//! Several generators that share a miner's tasks, such as one on each graphics card.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use futures_util::future::join_all;
use sn17_wire::synapse::ProtocolTask;

use super::{Generator, Made, Order, OtherKindOnly};
use crate::external::Limits;
use crate::failure::{Diagnosis, StillRunning};

#[derive(Debug)]
pub struct Pool(Vec<Member>);

#[derive(Debug)]
struct Member {
    generator: Generator,
    /// Number of tasks that it works on.
    busy: AtomicUsize,
    /// Whether its last check has failed.
    is_away: AtomicBool,
    /// Number of its last tasks in a row that have failed, or whose answer was empty.
    failures: AtomicUsize,
}

impl Pool {
    pub(super) fn new(generators: Vec<Generator>) -> Self {
        let member =
            |generator| Member { generator, busy: 0.into(), is_away: false.into(), failures: 0.into() };
        Self(generators.into_iter().map(member).collect())
    }

    pub(super) const fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn generators(&self) -> impl Iterator<Item = &Generator> {
        self.0.iter().map(|member| &member.generator)
    }

    pub(super) fn generators_mut(&mut self) -> impl Iterator<Item = &mut Generator> {
        self.0.iter_mut().map(|member| &mut member.generator)
    }

    /// Fails if all of them are away.
    pub(super) async fn check(&self, limits: Limits) -> anyhow::Result<()> {
        let checks =
            join_all(self.0.iter().map(|member| Box::pin(member.generator.check_with(limits)))).await;
        let mut errors = Vec::new();
        for (member, checked) in self.0.iter().zip(checks) {
            let was_away = member.is_away.swap(checked.is_err(), Ordering::Relaxed);
            match checked {
                Ok(()) if was_away => member.failures.store(0, Ordering::Relaxed),
                Ok(()) => {}
                Err(error) => {
                    if !was_away {
                        tracing::warn!("{error:#}");
                    }
                    errors.push(format!("{error:#}"));
                }
            }
        }
        anyhow::ensure!(errors.len() < self.len(), "{}", errors.join("; "));
        Ok(())
    }

    /// Asks the one that has least to do, of those that take this kind of prompt; after an empty answer, the next one. One that
    /// fails or answers so is asked last from then on. One that has a paid job for the task keeps it.
    pub(super) async fn make(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Option<Made>> {
        let mut members: Vec<(usize, &Member)> = (1..).zip(&self.0).collect();
        members.sort_by_cached_key(|(_, member)| {
            let [busy, failures] =
                [&member.busy, &member.failures].map(|count| count.load(Ordering::Relaxed));
            (
                !member.generator.has_job(&task.id),
                member.is_away.load(Ordering::Relaxed),
                busy + failures,
                failures,
            )
        });
        let (mut is_answered, mut refusal) = (false, None);
        for (number, member) in members {
            if is_answered && member.is_away.load(Ordering::Relaxed) {
                break;
            }
            let _busy = Busy::new(&member.busy);
            // An image that an earlier member has drawn is not the source of this member's object.
            order.generated_image.lock().take();
            match Box::pin(member.generator.make_for(task, order)).await {
                Err(error) if error.is::<OtherKindOnly>() => {}
                Err(error) if error.is::<StillRunning>() => return Err(error),
                Err(error) => {
                    member.failures.fetch_add(1, Ordering::Relaxed);
                    let Diagnosis { failure, is_permanent, .. } = Diagnosis::of(&error);
                    // The miner must see each failure that has cost money, to limit its spending.
                    let was_paid = failure.has_cost_money();
                    if !is_permanent || was_paid && order.is_on_demand() || member.generator.has_job(&task.id)
                    {
                        return Err(error);
                    }
                    tracing::warn!(
                        "--generator {number} of {} leaves a task to the others: {error:#}",
                        self.len()
                    );
                    (is_answered, refusal) = (true, Some(error));
                }
                Ok(None) => {
                    member.failures.fetch_add(1, Ordering::Relaxed);
                    let why = member.generator.why_nothing(task.kind);
                    tracing::warn!(
                        "--generator {number} of {} leaves a task to the others: {why}",
                        self.len()
                    );
                    is_answered = true;
                }
                made => {
                    member.failures.store(0, Ordering::Relaxed);
                    return made;
                }
            }
        }
        if is_answered { refusal.map_or(Ok(None), Err) } else { Err(OtherKindOnly(task.kind).into()) }
    }
}

/// Counts a task until it ends or is given up.
struct Busy<'a>(&'a AtomicUsize);

impl<'a> Busy<'a> {
    fn new(count: &'a AtomicUsize) -> Self {
        count.fetch_add(1, Ordering::Relaxed);
        Self(count)
    }
}

impl Drop for Busy<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use sn17_splat::procedural::{Quality, object};
    use sn17_wire::synapse::PromptKind;

    use super::*;
    use crate::GeneratorArgs;
    use sn17_import::encode_for_network;
    use sn17_test_support::mock_server::{Mock, answer, nowhere};

    fn task() -> ProtocolTask {
        ProtocolTask { seed: None, kind: PromptKind::Text, id: "1".to_owned(), prompt: "a lamp".to_owned() }
    }

    async fn working() -> Mock {
        let lamp = encode_for_network(&object("a lamp", Quality::Intact, 1)).unwrap();
        Mock::start(move |_| answer(200, "", &lamp)).await
    }

    fn posts(server: &Mock) -> usize {
        server.asked().iter().filter(|asked| asked.line.starts_with("POST")).count()
    }

    #[tokio::test]
    async fn tasks_at_once_go_to_different_generators_that_run() {
        let [one, other] = [working().await, working().await];
        let names = [nowhere().await.to_string(), "cp {image} {out}".to_owned(), one.url(), other.url()];
        let (pool, task) = (Generator::all_of(&names, &GeneratorArgs::default()).unwrap(), task());
        pool.check().await.unwrap();
        tokio::try_join!(pool.make(&task), pool.make(&task)).unwrap();
        assert_eq!([posts(&one), posts(&other)], [1, 1]);

        let away = [nowhere().await.to_string(), "not-there {prompt}".to_owned()];
        let words = Generator::all_of(&away, &GeneratorArgs::default())
            .unwrap()
            .check()
            .await
            .unwrap_err()
            .to_string();
        assert!(words.contains(&away[0]) && words.contains("not-there"), "{words}");
    }

    #[tokio::test]
    async fn an_empty_answer_leaves_this_task_and_the_next_to_the_others() {
        let (empty, sound) = (Mock::start(|_| answer(200, "", b"")).await, working().await);
        let pool = Generator::all_of(
            &[empty.url(), "true {prompt}".to_owned(), sound.url()],
            &GeneratorArgs::default(),
        )
        .unwrap();
        for _ in 0..3 {
            assert!(pool.make(&task()).await.unwrap().is_some());
        }
        assert_eq!([posts(&empty), posts(&sound)], [1, 3]);

        let pool = Generator::all_of(
            &[nowhere().await.to_string(), empty.url(), "true {prompt}".to_owned()],
            &GeneratorArgs::default(),
        )
        .unwrap();
        pool.check().await.unwrap();
        assert_eq!(pool.make(&task()).await.unwrap(), None, "none that runs has anything");
    }

    #[tokio::test]
    async fn a_task_that_is_paid_for_goes_to_no_other_generator() {
        for (status, is_passed_on) in [(400, true), (500, false)] {
            let [rented, sound] = [Mock::start(move |_| answer(status, "", b"")).await, working().await];
            let jobs = tempfile::tempdir().unwrap();
            let args = GeneratorArgs { paid_jobs: Some(jobs.path().into()), ..GeneratorArgs::default() };
            let named =
                |name: String| Generator::named_in(&name, &args, &|_| Some("made-up".into())).unwrap();
            let pool = Pool::new([format!("meshy@{}", rented.url()), sound.url()].map(named).into());
            for _ in 0..2 {
                assert_eq!(pool.make(&task(), &Order::default()).await.is_ok(), is_passed_on, "{status}");
            }
            assert_eq!(posts(&rented), 1);
        }
    }

    #[tokio::test]
    async fn an_image_from_an_earlier_attempt_is_not_attributed_to_the_next_object() {
        let sound = working().await;
        let pool = Pool::new(vec![Generator::named(&sound.url(), &GeneratorArgs::default()).unwrap()]);
        let order = Order::default();
        *order.generated_image.lock() = Some(b"another member's image".to_vec());
        pool.make(&task(), &order).await.unwrap().unwrap();
        assert_eq!(*order.generated_image.lock(), None);
    }

    #[tokio::test]
    async fn after_a_failure_another_one_is_asked() {
        let [broken, sound] = [Mock::start(|_| answer(500, "", b"")).await, working().await];
        let pool = Generator::all_of(&[broken.url(), sound.url()], &GeneratorArgs::default()).unwrap();
        assert!(pool.make(&task()).await.is_err());
        pool.make(&task()).await.unwrap();
        assert_eq!(
            [posts(&broken), posts(&sound)],
            [2, 1],
            "a form and JSON for the first task, none for the second"
        );
    }
}
