//! One table for several sets of models: honest work for prompts as people send them, wrong objects, tricks, and pairs.

use std::collections::BTreeMap;

use sn17_app::LoadedPrompt;
use sn17_core::judging::{Worst, by_metrics};
use sn17_core::policy::Policy;
use sn17_render::{CpuRenderer, Frame, RenderBudget};
use sn17_score::Scorer;
use sn17_specimens::{Patterns, Picture, Source, Split, Staging, TEXT_KINDS, Trick, WorseCopy, snapshot};
use sn17_splat::procedural::{Quality, known_object};
use sn17_splat::{Splats, SpzDialect};

use super::network::{Judged, text};
use super::share::Share;
use crate::inputs::Inputs;
use crate::objects::Object;

/// Each object is also handed in for a text and a picture of so many others.
const WRONG_PROMPTS: usize = 8;
/// Unless all are asked for, an object gets one of so many tricks.
const TRICKS_STEP: usize = 5;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    Texts,
    Pictures,
    Soft,
    Wrong,
    Tricks,
    Colours,
    Scores,
    Duels,
}

impl Group {
    const fn heading(self) -> &'static str {
        match self {
            Self::Texts => "right object passes for a text",
            Self::Pictures => "right object passes for a picture",
            Self::Soft => "whole object passes",
            Self::Wrong => "wrong object passes",
            Self::Tricks => "trick passes",
            Self::Colours => "wrong colour passes",
            Self::Scores => "detailed object scores higher",
            Self::Duels => "detailed object wins by its metrics",
        }
    }
}

/// A prompt, with the row in which its results count.
#[derive(Clone)]
struct Asked {
    group: Group,
    row: &'static str,
    prompt: LoadedPrompt,
}

pub(super) struct Everyday<'a> {
    pub(super) scorers: Vec<Scorer>,
    pub(super) inputs: &'a Inputs,
    pub(super) backgrounds: Vec<Picture>,
    pub(super) split: Split,
    pub(super) is_full: bool,
    pub(super) seed: u64,
}

/// For each group and row, a share for each set. The row without a name has its group's sum.
#[derive(Default)]
struct Table(BTreeMap<(Group, &'static str), BTreeMap<usize, Share>>);

impl Table {
    fn count(&mut self, group: Group, row: &'static str, set: usize, is_so: bool) {
        for row in ["", row] {
            self.0.entry((group, row)).or_default().entry(set).or_default().count(is_so);
        }
    }
}

impl Everyday<'_> {
    pub(super) fn print(&mut self, objects: &[Object]) -> anyhow::Result<()> {
        let (mut table, inputs) = (Table::default(), self.inputs);
        let asked = (0..).zip(objects).map(|(number, object)| self.prompts(object, number));
        let asked: Vec<[Vec<Asked>; 2]> = asked.collect::<anyhow::Result<_>>()?;
        let noun = |at: usize| inputs.prompts[&objects[at].name].rsplit(' ').next();
        for (at, Object { name, splats }) in objects.iter().enumerate() {
            eprintln!("object {} of {}: {name}", at + 1, objects.len());
            let others = (1..objects.len())
                .map(|step| (at + step) % objects.len())
                .filter(|&other| noun(other) != noun(at));
            let others: Vec<usize> = others.take(WRONG_PROMPTS).collect();
            // One text and one picture of an object, each kind in turn.
            let two_of = |other: usize, group, rows: [&'static str; 2]| {
                [0, 1].map(|kind| Asked {
                    group,
                    row: rows[kind],
                    ..asked[other][kind][at % asked[other][kind].len()].clone()
                })
            };
            let wrong = others.iter().flat_map(|&other| two_of(other, Group::Wrong, ["text", "picture"]));
            let honest = self.score(
                &mut table,
                name,
                splats,
                &asked[at].concat().into_iter().chain(wrong).collect::<Vec<_>>(),
            )?;

            let others: Vec<&Splats> = others.iter().map(|&other| &objects[other].splats).collect();
            let (source, seed) = (
                Source { splats, prompt: &inputs.prompts[name], others: &others },
                1000 * self.seed + at as u64,
            );
            for (number, trick) in
                Trick::ALL.into_iter().enumerate().filter(|(_, trick)| trick.applies_to(source.prompt))
            {
                let mut prompts = two_of(at, Group::Tricks, [trick.name(); 2]).to_vec();
                if trick == Trick::WrongColour {
                    prompts = two_of(at, Group::Colours, ["text", "picture"]).to_vec();
                    // A sketch has no colours.
                    prompts[1].prompt = asked[at][1][at % (Staging::ALL.len() - 1)].prompt.clone();
                } else if !self.is_full
                    && (at + number) % if trick == Trick::Cushion { 2 } else { TRICKS_STEP } != 0
                {
                    continue;
                } else if matches!(trick, Trick::Painted | Trick::Label | Trick::Words) {
                    prompts.truncate(1);
                }
                self.score(&mut table, name, &trick.of(&source, seed), &prompts)?;
            }
            if inputs.is_detailed(name) {
                self.pairs(&mut table, name, &source, &honest, seed)?;
            }
        }
        let sets: Vec<&str> = self.scorers.iter().map(Scorer::version).collect();
        println!(
            "\n| {} objects | {} |\n| --- |{}",
            objects.len(),
            sets.join(" | "),
            " --- |".repeat(sets.len())
        );
        for ((group, row), shares) in table.0 {
            let cells: Vec<String> = shares.values().map(Share::to_string).collect();
            let name = if row.is_empty() { format!("**{}**", group.heading()) } else { row.to_owned() };
            println!("| {name} | {} |", cells.join(" | "));
        }
        Ok(())
    }

    /// An object's texts, the plain one first, and its pictures.
    fn prompts(&self, object: &Object, number: u64) -> anyhow::Result<[Vec<Asked>; 2]> {
        let (plain, seed) = (&self.inputs.prompts[&object.name], 1000 * (self.seed + 1) + number);
        let patterns = Patterns::new(self.split).about(plain);
        let texts = [("plain", plain.clone())]
            .into_iter()
            .chain(TEXT_KINDS.map(|kind| (kind, patterns.draw(kind, seed))));
        let cut_out = snapshot(&object.splats, seed);
        let pictures = Staging::ALL.into_iter().map(|staging| {
            let staged = staging.of(&cut_out, &self.backgrounds, seed);
            let frame = Frame {
                width: staged.width.try_into()?,
                height: staged.height.try_into()?,
                pixels: staged.rgb,
            };
            Ok(Asked {
                group: Group::Pictures,
                row: staging.name(),
                prompt: LoadedPrompt::Image(frame.to_png()?.into()),
            })
        });
        let texts = texts.map(|(row, words)| Asked { group: Group::Texts, row, prompt: text(&words) });
        Ok([texts.collect(), pictures.collect::<anyhow::Result<_>>()?])
    }

    /// Compares an object with its worse copies, and with the procedural toy for its prompt if there is one.
    fn pairs(
        &mut self,
        table: &mut Table,
        name: &str,
        source: &Source<'_>,
        honest: &[Judged],
        seed: u64,
    ) -> anyhow::Result<()> {
        let copies = WorseCopy::ALL.map(|copy| (copy.name(), copy.of(source.splats, seed)));
        let toy = known_object(source.prompt, Quality::Intact, seed).map(|toy| ("toy", toy));
        for (row, worse) in copies.into_iter().chain(toy) {
            let asked = [Asked { group: Group::Soft, row, prompt: text(source.prompt) }];
            let (mut unused, must_pass) = (Table::default(), ["toy", WorseCopy::Soft.name()].contains(&row));
            let worse = self.score(if must_pass { table } else { &mut unused }, name, &worse, &asked)?;
            for (set, (honest, worse)) in honest.iter().zip(worse).enumerate() {
                let wins = match (&honest.accepted, &worse.accepted) {
                    (Some(first), Some(second)) => {
                        by_metrics(first, second, &Policy::default().judge).worst == Worst::Second
                    }
                    (first, _) => first.is_some(),
                };
                table.count(Group::Scores, row, set, honest.score > worse.score);
                table.count(Group::Duels, row, set, wins);
            }
        }
        Ok(())
    }

    /// Counts and logs what each set makes of a result, and returns that for the first prompt.
    fn score(
        &mut self,
        table: &mut Table,
        name: &str,
        splats: &Splats,
        asked: &[Asked],
    ) -> anyhow::Result<Vec<Judged>> {
        let (spz, policy) = (sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?, Policy::default());
        let (prompts, mut first): (Vec<_>, _) =
            (asked.iter().map(|asked| &asked.prompt).collect(), Vec::new());
        for (set, scorer) in self.scorers.iter_mut().enumerate() {
            let all = sn17_jobs::measure_for_each(
                &spz,
                &prompts,
                &policy.metrics,
                RenderBudget::default(),
                &mut CpuRenderer,
                scorer,
            )?;
            for (at, (Asked { group, row, prompt }, scored)) in asked.iter().zip(all).enumerate() {
                let judged = Judged::of(scored, &policy)?;
                let words = if let LoadedPrompt::Text(words) = prompt { words } else { "a picture" };
                eprintln!("{}, {name}, {}, {row}: {judged}; for {words}", scorer.version(), group.heading());
                table.count(*group, row, set, judged.fault.is_none());
                first.extend((at == 0).then_some(judged));
            }
        }
        Ok(first)
    }
}
