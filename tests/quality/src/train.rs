//! Trains the head that makes a quality of what `DINOv2` sees.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use ort::session::Session;
use ort::value::TensorRef;
use sn17_core::state::ModelSet;
use sn17_models::Choice;
use sn17_score::{VIEW_SIZE_PX, runtime};
use sn17_splat::Damage;

use crate::fit::Head;
use crate::objects::{self, Object};
use crate::statistics::{median, rank_correlation, separation};

/// The views that the network looks at.
const VIEWS: [usize; 2] = [1, 5];
/// Amounts of damage; each object is also seen unharmed.
const AMOUNTS: [f32; 2] = [0.35, 0.8];
/// Each fifth object is kept out of the training, to test the head with it.
const KEPT_OUT: usize = 5;

struct Sample {
    features: Vec<f32>,
    damage: Option<Damage>,
    amount: f32,
    is_for_test: bool,
}

pub(crate) fn run(folder: &Path, out: &Path) -> anyhow::Result<()> {
    let objects = objects::read(folder)?;
    let models = objects::models(&Choice::Set(ModelSet::Open))?;
    let mut session =
        Session::builder(&runtime::environment()?)?.commit_from_file(models.join("dinov2.onnx"))?;
    let mut samples = Vec::new();
    for (number, object) in objects.iter().enumerate() {
        eprintln!("{} of {}: {}", number + 1, objects.len(), object.name);
        look_at(object, number, &mut session, &mut samples)?;
    }
    let training: Vec<&Sample> = samples.iter().filter(|sample| !sample.is_for_test).collect();
    let rows: Vec<Vec<f32>> = training.iter().map(|sample| sample.features.clone()).collect();
    let labels: Vec<f32> = training.iter().map(|sample| 1.0 - sample.amount).collect();
    println!("{} pictures of {} objects; labels are computed from the damage", rows.len(), objects.len());
    print_table(&Head::fit(&rows, &labels), &samples);
    // With the table known, the kept objects may teach as well.
    let rows: Vec<Vec<f32>> = samples.iter().map(|sample| sample.features.clone()).collect();
    let labels: Vec<f32> = samples.iter().map(|sample| 1.0 - sample.amount).collect();
    let head = Head::fit(&rows, &labels);
    fs::write(out, serde_json::to_string(&head)? + "\n")
        .with_context(|| format!("cannot write {}", out.display()))?;
    println!("wrote {}; a change of it needs a new version of the open set", out.display());
    Ok(())
}

/// Adds the pictures of an object, unharmed and with every damage.
fn look_at(
    object: &Object,
    number: usize,
    session: &mut Session,
    samples: &mut Vec<Sample>,
) -> anyhow::Result<()> {
    let damages = Damage::ALL.into_iter().flat_map(|damage| AMOUNTS.map(|amount| (Some(damage), amount)));
    for (damage, amount) in [(None, 0.0)].into_iter().chain(damages) {
        let seed = number as u64;
        let splats = damage.map(|damage| damage.of(&object.splats, amount, seed));
        let Some(views) = objects::views(splats.as_ref().unwrap_or(&object.splats), &VIEWS) else { continue };
        let shape = [VIEWS.len(), VIEW_SIZE_PX, VIEW_SIZE_PX, 3];
        let outputs = session.run(ort::inputs!["images" => TensorRef::from_array_view((shape, &*views))?])?;
        let (shape, features) = outputs["features"].try_extract_tensor::<f32>()?;
        let width = usize::try_from(shape[1])?;
        samples.extend(features.chunks_exact(width).map(|features| Sample {
            features: features.to_vec(),
            damage,
            amount,
            is_for_test: number.is_multiple_of(KEPT_OUT),
        }));
    }
    Ok(())
}

/// Prints how the head rates objects that it has not seen.
fn print_table(head: &Head, samples: &[Sample]) {
    let rated: Vec<(&Sample, f64)> = samples
        .iter()
        .filter(|sample| sample.is_for_test)
        .map(|sample| (sample, f64::from(head.rate(&sample.features))))
        .collect();
    let quality = |wanted: &dyn Fn(&Sample) -> bool| -> Vec<f64> {
        rated.iter().filter(|(sample, _)| wanted(sample)).map(|(_, quality)| *quality).collect()
    };
    let unharmed = quality(&|sample| sample.damage.is_none());
    println!("| damage | quality at {} | at {} | correlation | told from unharmed |", AMOUNTS[0], AMOUNTS[1]);
    println!("| --- | --- | --- | --- | --- |");
    println!("| none | {:.2} | | | |", median(unharmed.clone()));
    for damage in Damage::ALL {
        let is_this = |sample: &Sample| sample.damage == Some(damage);
        let at =
            |amount: f32| quality(&|sample| is_this(sample) && sample.amount.to_bits() == amount.to_bits());
        let of_kind = rated.iter().filter(|(sample, _)| is_this(sample) || sample.damage.is_none());
        let (labels, rates): (Vec<f64>, Vec<f64>) =
            of_kind.map(|(sample, quality)| (1.0 - f64::from(sample.amount), *quality)).unzip();
        let correlation = rank_correlation(&labels, &rates);
        let [slight, strong] = AMOUNTS.map(at);
        // Nobody rates what is refused before: it has too few splats, or cannot be rendered.
        let told = match strong.len() {
            0 => "refused before".to_owned(),
            _ => format!("{:.0} %", 100.0 * separation(&unharmed, &strong)),
        };
        let shown =
            |rates: Vec<f64>| if rates.is_empty() { String::new() } else { format!("{:.2}", median(rates)) };
        println!("| {} | {} | {} | {correlation:.2} | {told} |", damage.name(), shown(slight), shown(strong));
    }
}
