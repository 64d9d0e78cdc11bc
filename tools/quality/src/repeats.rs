//! Measures how well repeats are detected, with the colours of a full turn and with those of an object's own views.

use clap::Args;
use sn17_core::repeats::Profile;
use sn17_render::{CpuRenderer, Framed, RenderBudget, Renderer as _, Surface, WHITE, profile, scoring_views};
use sn17_specimens::{Split, turned};
use sn17_splat::{Damage, Splats};

use crate::damage::subjects::Subjects;
use crate::generated::corpus::seed_of;
use crate::measure::share::Share;

/// A name, the copy for a seed, and the angle by which the copy's own axes are turned.
type Disguise = (&'static str, fn(&Splats, u64) -> Splats, f32);

/// Splats that are hidden inside an object can turn its own axes. Half the angle between two own views changes those views most.
const DISGUISES: [Disguise; 3] = [
    ("turned", |splats, _| turned(splats, 77.0), 0.0),
    ("turned and shaken", |splats, seed| Damage::Noise.of(&turned(splats, 200.0), 0.06, seed), 0.0),
    ("with steered axes", |splats, _| splats.clone(), 45.0),
];

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    subjects: Subjects,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let mut originals = Vec::new();
    let mut detected: [[Share; 2]; DISGUISES.len()] = Default::default();
    for subject in arguments.subjects.of_split(Split::HeldOut)? {
        eprintln!("{}", subject.name);
        let original = profiles(&subject.splats, 0.0)?;
        for ((_, disguise, steered_deg), detected) in DISGUISES.iter().zip(&mut detected) {
            count_same(
                detected,
                &original,
                &profiles(&disguise(&subject.splats, seed_of(&subject.name)), *steered_deg)?,
            );
        }
        originals.push(original);
    }
    let mut confused: [Share; 2] = Default::default();
    for (number, one) in originals.iter().enumerate() {
        originals[..number].iter().for_each(|other| count_same(&mut confused, one, other));
    }
    println!("| taken for a repeat | full turn | own views |\n| --- | --- | --- |");
    let rows =
        DISGUISES.iter().map(|disguise| disguise.0).zip(detected).chain([("another object", confused)]);
    rows.for_each(|(name, [of_ring, of_own])| println!("| {name} | {of_ring} | {of_own} |"));
    Ok(())
}

fn count_same(shares: &mut [Share; 2], one: &[Profile; 2], other: &[Profile; 2]) {
    shares
        .iter_mut()
        .zip(one.iter().zip(other))
        .for_each(|(share, (one, other))| share.count(one.is_same(other)));
}

/// The profile with the views of a full turn, and with the own views.
fn profiles(splats: &Splats, steered_deg: f32) -> anyhow::Result<[Profile; 2]> {
    let (mut framed, budget) = (Framed::new(splats)?, RenderBudget::default());
    framed.azimuth_deg += steered_deg;
    let surface = Surface::of_framed(&framed, &mut CpuRenderer, &budget)?;
    let ring = CpuRenderer.views(&framed.scene, &scoring_views(), WHITE, &budget)?;
    let own = CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &budget)?;
    Ok([ring, own].map(|views| profile(&surface, &views)))
}
