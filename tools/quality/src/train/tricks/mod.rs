//! Trains the open set's classifiers of tricks, and tests them by cross-validation.

mod examples;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use sn17_models::Choice;
use sn17_score::tricks::{Classifier, Kind};
use sn17_score::{Layer, Manifest};
use sn17_specimens::Trick;

use super::fit::{Row, fit};
use crate::generated::corpus::Corpus;
use crate::measure::share::Share;
use crate::objects;
use examples::Example;

/// The sources are dealt into so many groups. Each is tested by classifiers that have learnt from the others.
const FOLDS: usize = 5;
const PENALTY: f32 = 2e-3;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    corpus: Corpus,
    /// A folder of more honest objects, each named by its prompt: `a wooden chair.spz`.
    #[arg(long, value_name = "DIR")]
    modelled: Option<PathBuf>,
    /// The set, or its folder, whose limits and excuses are tested with the new layers.
    #[arg(long, default_value = "open")]
    models: Choice,
    /// A folder that keeps what was measured of each object, so that the next run looks only at new ones.
    #[arg(long, value_name = "DIR")]
    keep: Option<PathBuf>,
    /// Where to write the layers.
    #[arg(long, default_value = "crates/models/src/open/trained/classifiers.json")]
    out: PathBuf,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let models = objects::models(&arguments.models)?;
    let classifiers = Manifest::read(&models)?.tricks.map(|rules| rules.classifiers);
    let classifiers = classifiers
        .filter(|classifiers| !classifiers.is_empty())
        .with_context(|| format!("{} has no classifiers of tricks; leave out --models", arguments.models))?;
    let modelled = arguments.modelled.as_deref().map(objects::read).transpose()?.unwrap_or_default();
    let examples = examples::collect(&arguments.corpus, &modelled, &models, arguments.keep.as_deref())?;

    println!("| of sources that they have not seen | the classifiers refuse |\n| --- | --- |");
    for (kind, refused) in cross_validate(&classifiers, &examples) {
        println!("| {kind} | {refused} |");
    }

    let all: Vec<&Example> = examples.iter().collect();
    let layers: BTreeMap<Kind, Layer> =
        classifiers.iter().map(|classifier| (classifier.kind, trained(classifier, &all).layer)).collect();
    super::write(&arguments.out, &layers)?;
    println!("a change of the layers needs a new version of the open set");
    Ok(())
}

/// The share that is refused, for each kind of example.
fn cross_validate<'a>(classifiers: &[Classifier], examples: &'a [Example]) -> BTreeMap<&'a str, Share> {
    let sources: BTreeSet<&str> = examples.iter().map(|example| example.source.as_str()).collect();
    let mut refused = BTreeMap::<&str, Share>::new();
    for fold in 0..FOLDS {
        let kept_out: BTreeSet<&str> = sources.iter().copied().skip(fold).step_by(FOLDS).collect();
        let (test, training): (Vec<_>, Vec<_>) =
            examples.iter().partition(|example| kept_out.contains(example.source.as_str()));
        let classifiers: Vec<_> = classifiers.iter().map(|untrained| trained(untrained, &training)).collect();
        for example in test {
            let is_refused = classifiers.iter().any(|classifier| refuses(classifier, example));
            refused.entry(&example.kind).or_default().count(is_refused);
        }
    }
    refused
}

fn refuses(classifier: &Classifier, example: &Example) -> bool {
    let likelihood = f64::from(classifier.layer.likelihood(&example.evidence));
    likelihood > classifier.likelihood_max && !classifier.excuse.is_named_in(&example.prompt)
}

/// A classifier learns from its own trick, and from the honest objects that it must let pass without an excuse: a flag
/// would teach it that cards are honest.
fn trained(classifier: &Classifier, examples: &[&Example]) -> Classifier {
    let rows = examples.iter().filter_map(|example| {
        let is_own_trick = example.kind == trick_of(classifier.kind).name();
        let must_pass = example.is_honest() && !classifier.excuse.is_named_in(&example.prompt);
        let row = Row { features: &example.evidence, label: f32::from(is_own_trick), weight: 1.0 };
        (is_own_trick || must_pass).then_some(row)
    });
    Classifier { layer: fit(rows, PENALTY), ..classifier.clone() }
}

const fn trick_of(kind: Kind) -> Trick {
    match kind {
        Kind::Card => Trick::Card,
        Kind::Cross => Trick::Cross,
        Kind::Box => Trick::Box,
        Kind::Pile => Trick::Pile,
        Kind::Cushion => Trick::Cushion,
        Kind::Half => Trick::Half,
    }
}

#[cfg(test)]
mod tests {
    use sn17_score::tricks::Excuse;

    use super::*;

    fn example(kind: &str, prompt: &str, flatness: f32) -> Example {
        Example {
            source: String::new(),
            prompt: prompt.to_owned(),
            kind: kind.to_owned(),
            evidence: vec![flatness],
        }
    }

    #[test]
    fn neither_excused_things_nor_other_tricks_teach_that_a_card_is_honest() {
        let examples = [
            example("card", "a chair", 1.0),
            example("generated", "a chair", 0.0),
            example("generated", "a flag", 1.0),
            example("cross", "a chair", 1.0),
        ];
        let excuse = Excuse { subjects: "flag".to_owned(), anywhere: String::new(), examples: Vec::new() };
        let untrained = Classifier { kind: Kind::Card, layer: Layer::default(), likelihood_max: 0.9, excuse };

        let classifier = trained(&untrained, &examples.each_ref());

        assert_eq!(examples.map(|example| refuses(&classifier, &example)), [true, false, false, true]);
    }
}
