//! Measures whether damage or a cheap edit raises a score or wins a duel against the unchanged object.

mod duel;
mod edits;
mod perceptron;
mod samples;
pub(crate) mod subjects;
mod table;
pub(crate) mod train;

use std::num::NonZero;
use std::path::PathBuf;

use clap::Args;
use sn17_models::Choice;
use sn17_score::{Scorer, ScorerOptions};
use sn17_specimens::Split;
use sn17_splat::{Damage, Splats};

use crate::generated::corpus::seed_of;
use crate::generated::kept;
use crate::objects;
use duel::Entrant;
use edits::EDITS;
use subjects::{Subject, Subjects};
use table::Family;

/// Each object gets every kind of damage once, and the amounts take turns.
const AMOUNTS: [(f32, &str); 3] = [(0.2, "mild"), (0.4, "medium"), (0.8, "strong")];

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    subjects: Subjects,
    /// The sets of models or their folders. Each gets a column.
    #[arg(long, value_delimiter = ',', default_value = "open")]
    models: Vec<Choice>,
    /// Use the objects that are not held out, as for choosing a limit.
    #[arg(long)]
    training: bool,
    /// In place of damage, try 20 cheap edits of each object, and submit the edit that the scorer likes best.
    #[arg(long)]
    edits: bool,
    /// Use only every N-th object.
    #[arg(long, value_name = "N", default_value = "1")]
    every: NonZero<usize>,
    /// A folder that keeps each object's results, so that a stopped run can continue. Empty it when the models change.
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
    /// A folder for the SPZ files of the copies that win, and of their originals.
    #[arg(long, value_name = "DIR")]
    winners: Option<PathBuf>,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let subjects =
        arguments.subjects.of_split(if arguments.training { Split::Training } else { Split::HeldOut })?;
    let options = ScorerOptions { intra_threads: NonZero::<usize>::MIN, ..ScorerOptions::default() };
    let mut columns = Vec::new();
    for set in &arguments.models {
        let mut scorer = Scorer::load(&objects::models(set)?, &options)?;
        let mut families = Vec::new();
        for (number, subject) in subjects.iter().enumerate().step_by(arguments.every.get()) {
            eprintln!("{}: object {} of {}, {}", scorer.version(), number + 1, subjects.len(), subject.name);
            families.push(arguments.family(number, subject, &mut scorer)?);
        }
        columns.push(families);
    }
    if arguments.edits {
        table::print_edits(&arguments.models, &columns);
    } else {
        table::print_damage(&arguments.models, &columns);
    }
    Ok(())
}

impl Arguments {
    fn family(&self, number: usize, subject: &Subject, scorer: &mut Scorer) -> anyhow::Result<Family> {
        let name =
            format!("{}-{}-{}", scorer.version(), if self.edits { "edits" } else { "damage" }, subject.name);
        let family = kept::or_make(self.keep.as_deref(), &name, || {
            let original = Entrant::scored(&subject.splats, &subject.prompt, scorer)?;
            let mut copies = Vec::new();
            for (change, amount, splats) in self.copies(number, subject) {
                copies.push(Entrant {
                    change: change.to_owned(),
                    amount,
                    ..Entrant::scored(&splats, &subject.prompt, scorer)?
                });
            }
            Ok(Family { origin: subject.origin, original, copies })
        })?;
        let submitted =
            if self.edits { Vec::from_iter(family.favourite()) } else { family.copies.iter().collect() };
        let winners: Vec<&str> = submitted
            .into_iter()
            .filter(|copy| copy.beats(&family.original))
            .map(|copy| &*copy.change)
            .collect();
        if let Some(folder) = self.winners.as_ref().filter(|_| !winners.is_empty()) {
            objects::write(&folder.join(format!("{name}.spz")), &subject.splats)?;
            for (change, _, splats) in self.copies(number, subject).filter(|copy| winners.contains(&copy.0)) {
                objects::write(&folder.join(format!("{name}, {change}.spz")), &splats)?;
            }
        }
        Ok(family)
    }

    /// The name, the amount and the splats of each copy.
    fn copies<'a>(
        &self,
        number: usize,
        subject: &'a Subject,
    ) -> Box<dyn Iterator<Item = (&'static str, f32, Splats)> + 'a> {
        let seed = seed_of(&subject.name);
        if self.edits {
            return Box::new(
                EDITS.into_iter().map(move |(name, edit)| (name, 0.0, edit(&subject.splats, seed))),
            );
        }
        let amounts = AMOUNTS.into_iter().cycle().skip(number / self.every);
        Box::new(Damage::ALL.into_iter().zip(amounts).map(move |(damage, (amount, _))| {
            (damage.name(), amount, damage.of(&subject.splats, amount, seed))
        }))
    }
}
