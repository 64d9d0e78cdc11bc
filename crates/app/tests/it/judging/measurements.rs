//! A competition's built-in judge compares what the scorer has measured.

use sn17_app::{JudgeKind, Previews, Scored, Scorer, ScoringJob};
use sn17_core::flaw::Flaw;
use sn17_core::scoring::Metrics;
use sn17_core::settle::Finding;
use sn17_core::state::{Measurement, Ranking};

use super::*;

/// What the scorer reports. All results have the same metrics.
#[derive(Clone, Copy)]
struct Report {
    /// `None` for a scorer that reports no measurement.
    version: Option<&'static str>,
    quality: f64,
    sides: f64,
    shape: u8,
    sharpness: u8,
    neutral: &'static str,
}

const NEUTRAL: &str = "grey";
const BETTER: Report =
    Report { version: Some("open-5"), quality: 0.6, sides: 0.8, shape: 1, sharpness: 150, neutral: NEUTRAL };
const WORSE: Report = Report { quality: 0.4, shape: 2, ..BETTER };

#[async_trait]
impl Scorer for Report {
    async fn score(&self, _: ScoringJob) -> Scored {
        let Self { version, quality, sides, shape, sharpness, neutral } = *self;
        let metrics = Metrics { alignment: 1.0, iqa: 0.9, lpips: 0.9, ssim: 0.9 };
        let sketch = Sketch([u16::from(shape); 64]);
        let appearance = Some(Appearance([[128, 128, 128, sharpness]; 4]));
        let likeness =
            Some(Likeness { geometry: [shape; 32], sketch, picture: u64::from(shape), sides, appearance });
        let ranking = Ranking {
            alignment: 1.0,
            agreement: 1.0,
            quality,
            damage: None,
            flaw: Some(Flaw::Blurred),
            doubts: Vec::new(),
        };
        let [front, grid, neutral, turntable] = ["front", "grid", neutral, "turntable"].map(Bytes::from);
        Scored {
            for_judge: version.map(|version| Measurement { model_version: version.to_owned(), ranking }),
            previews: Some(Previews { front, grid, neutral, turntable }),
            ..Finding::Measured { metrics, synthetic: false, models: ModelSet::Open, likeness }.into()
        }
    }
}

/// Contradicts the measurements, so that an outcome shows whether the judge was asked.
struct PrefersRight(JudgeKind);

#[async_trait]
impl Judge for PrefersRight {
    async fn ask(&self, _: &Question) -> Result<Answer, JudgeError> {
        Ok(Answer::new(Worst::First, String::new()))
    }

    fn kind(&self) -> JudgeKind {
        self.0
    }
}

async fn scored(reports: [Report; 2]) -> World {
    let world = World::new(|_| {}).await;
    score(&world, reports).await;
    world
}

async fn score(world: &World, reports: [impl Scorer; 2]) {
    let now = world.clock.now();
    for (hotkey, report) in [LEFT, RIGHT].into_iter().zip(reports) {
        let submission = Submission { sha256: hotkey.0, ..samples::submission(now, now.plus_secs(900)) };
        world.put(submission.blob.as_ref().unwrap(), "a splat").await;
        let key = Key::Submission(TASK, hotkey);
        world.commit(vec![Write::create(key, Item::Submission(submission), None)]).await;
        let effect = Effect::Score { task: TASK, hotkey };
        let delivery = Delivery::new(Receipt(String::new()), effect, 1);
        work::score(&world.app, &delivery, &report).await.unwrap();
    }
}

async fn duel(world: &World, kind: JudgeKind) -> Outcome {
    world.awaiting([delivered(0.9, 1), delivered(0.9, 2)]).await;
    world.deliver(1, &PrefersRight(kind)).await;
    world.outcome().await
}

#[tokio::test]
async fn measurements_replace_only_the_built_in_judge() {
    assert_eq!(duel(&scored([BETTER, WORSE]).await, JudgeKind::BuiltIn).await, Outcome::Left);
    assert_eq!(duel(&scored([BETTER, WORSE]).await, JudgeKind::Single).await, Outcome::Right);
}

#[tokio::test]
async fn the_record_names_the_losers_values_flaw_and_remedy() {
    let world = scored([BETTER, WORSE]).await;
    duel(&world, JudgeKind::BuiltIn).await;
    let loss = world.app.duel_record(NONCE).await.unwrap().unwrap().loss.unwrap();
    let reason =
        "has lower quality once flaws are counted, 0.40 against 0.60; largest flaw: a blurred surface";
    assert_eq!(
        [&loss.reason, &loss.diagnosis.cause, &loss.diagnosis.remedy],
        [reason, "quality", Flaw::Blurred.remedy()]
    );
}

#[tokio::test]
async fn without_neutral_pictures_the_built_in_judge_decides_and_a_vision_judge_is_not_confirmed() {
    let reports = [BETTER, WORSE].map(|report| Report { neutral: "", ..report });
    assert_eq!(duel(&scored(reports).await, JudgeKind::BuiltIn).await, Outcome::Left);
    assert_eq!(duel(&scored(reports).await, JudgeKind::Single).await, Outcome::Draw);
}

#[tokio::test]
async fn a_card_or_a_copy_does_not_win_by_its_measurement() {
    for left in [Report { sides: 0.01, ..BETTER }, Report { shape: WORSE.shape, ..BETTER }] {
        assert_eq!(duel(&scored([left, WORSE]).await, JudgeKind::BuiltIn).await, Outcome::Draw);
    }
}

const BLURRED_COPY: Report = Report { shape: BETTER.shape, sharpness: 120, ..WORSE };

#[tokio::test]
async fn a_blurred_copy_loses_its_duel() {
    assert_eq!(duel(&scored([BETTER, BLURRED_COPY]).await, JudgeKind::BuiltIn).await, Outcome::Left);
}

#[tokio::test]
async fn a_changed_copy_of_a_clients_result_gets_no_credit() {
    let world = scored([BLURRED_COPY, BETTER]).await;
    results::add_task(&world, |_| {}).await;
    world.deliver_about(Contest::Task(TASK), 1, &PrefersRight(JudgeKind::BuiltIn)).await;
    let stored = samples::read(&*world.app.ports().ledger, world.clock.now(), Key::Task(TASK)).await.unwrap();
    let Item::Task(task) = stored.item else { panic!("something else") };
    assert_eq!((task.results[1].hotkey, task.results[1].standing), (RIGHT, TaskRank::Duplicate));
}

#[tokio::test]
async fn the_judge_measures_both_results_unless_the_same_models_have() {
    for version in [None, Some("open-4")] {
        let world = scored([BETTER, Report { version, ..WORSE }]).await;
        assert_eq!(duel(&world, JudgeKind::BuiltIn).await, Outcome::Right);
    }
}

#[tokio::test]
async fn the_judge_reads_the_measurements_that_release_0_9_0_has_stored_in_pictures() {
    // The last four bytes before the chunk's type are the length of its JSON.
    let png = |quality: &str| {
        let ranking = format!(r#"{{"alignment":1.0,"agreement":1.0,"quality":{quality}}}"#);
        format!("{:33}\0\0\0\x54raNk{{\"model_version\":\"open-6\",\"ranking\":{ranking}}}", "")
    };
    let world = scored([BETTER, WORSE].map(|report| Report { version: None, ..report })).await;
    for (hotkey, quality) in [(LEFT, "0.6"), (RIGHT, "0.4")] {
        let name = format!("previews/{TASK}/{}", ss58::encode(&hotkey));
        world.app.ports().blobs.delete(&BlobKey(format!("{name}.pictures"))).await.unwrap();
        world.put(&format!("{name}.grid.png"), "grid").await;
        world.put(&format!("{name}.neutral.png"), &png(quality)).await;
    }
    assert_eq!(duel(&world, JudgeKind::BuiltIn).await, Outcome::Left);
}

#[tokio::test]
async fn the_judge_measures_the_separate_pictures_of_earlier_releases() {
    let world = scored([Report { version: None, ..BETTER }, WORSE]).await;
    let bundle = BlobKey(format!("previews/{TASK}/{}.pictures", ss58::encode(&LEFT)));

    world.app.ports().blobs.delete(&bundle).await.unwrap();
    world.put(&format!("previews/{TASK}/{}.grid.png", ss58::encode(&LEFT)), "grid").await;

    assert_eq!(duel(&world, JudgeKind::BuiltIn).await, Outcome::Right);
}

/// Makes a neutral picture only if the job asks for one, like the real scorer.
struct Obedient(Report);

#[async_trait]
impl Scorer for Obedient {
    async fn score(&self, job: ScoringJob) -> Scored {
        Report { neutral: if job.wants_neutral { NEUTRAL } else { "" }, ..self.0 }.score(job).await
    }
}

#[tokio::test]
async fn only_a_network_that_names_the_built_in_judge_makes_no_neutral_pictures() {
    for (has_built_in_judge, of_vision_judge) in [(false, Outcome::Right), (true, Outcome::Draw)] {
        let World { clock, app } = World::new(|_| {}).await;
        let world = World { clock, app: app.with_built_in_judge(has_built_in_judge) };
        score(&world, [BETTER, WORSE].map(Obedient)).await;
        assert_eq!(duel(&world, JudgeKind::Single).await, of_vision_judge);
    }
}
