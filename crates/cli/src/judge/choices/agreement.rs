//! How often a judge's verdicts are people's choices.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde_json::{Value, json};
use sn17_program::terminal::printable;

/// The standard deviations on each side of a 95 % interval.
const DEVIATIONS: f64 = 1.96;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Verdict {
    Right,
    Drawn,
    Wrong,
    #[default]
    Unanswered,
}

impl Verdict {
    const ALL: [Self; 4] = [Self::Right, Self::Drawn, Self::Wrong, Self::Unanswered];

    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Right => "right",
            Self::Drawn => "drawn",
            Self::Wrong => "wrong",
            Self::Unanswered => "unanswered",
        }
    }
}

/// A pair, and what the judge has said of it.
#[derive(Debug, Default)]
pub(super) struct Judged {
    pub(super) task: String,
    pub(super) prompt: String,
    pub(super) preferred: String,
    pub(super) other: String,
    pub(super) verdict: Verdict,
    pub(super) reason: String,
    pub(super) picture: Option<PathBuf>,
}

#[derive(Debug, Default)]
pub(super) struct Agreement {
    pub(super) pairs: Vec<Judged>,
    pub(super) seconds: f64,
    pub(super) tokens: u64,
    pub(super) cost: Option<f64>,
}

impl Agreement {
    fn with(&self, verdict: Verdict) -> impl Iterator<Item = &Judged> {
        self.pairs.iter().filter(move |pair| pair.verdict == verdict)
    }

    fn tasks(&self) -> usize {
        self.pairs.iter().map(|pair| &pair.task).collect::<BTreeSet<_>>().len()
    }

    fn per_pair(&self, amount: f64) -> Option<f64> {
        (!self.pairs.is_empty()).then(|| amount / self.pairs.len() as f64)
    }

    fn share(&self, verdict: Verdict) -> Option<f64> {
        self.per_pair(self.with(verdict).count() as f64)
    }

    /// Wilson's score interval. The pairs of one task share a result and a choice, so together they count as one trial.
    fn interval(&self, verdict: Verdict) -> Option<[f64; 2]> {
        let share = self.share(verdict)?;
        let trials = self.tasks() as f64;
        let added_trials = DEVIATIONS * DEVIATIONS;
        let middle = share * trials + added_trials / 2.0;
        let reach = DEVIATIONS * (trials * share * (1.0 - share) + added_trials / 4.0).sqrt();
        Some([middle - reach, middle + reach].map(|end| (end / (trials + added_trials)).clamp(0.0, 1.0)))
    }

    fn trouble(&self) -> Option<&str> {
        self.with(Verdict::Unanswered).last().map(|pair| pair.reason.as_str())
    }

    pub(super) fn json(&self, judge: &str) -> Value {
        let described = |pair: &Judged| {
            json!({
                "task": pair.task,
                "prompt": pair.prompt,
                "preferred": pair.preferred,
                "other": pair.other,
                "verdict": pair.verdict.word(),
                "reason": pair.reason,
                "picture": pair.picture.as_ref().map(|file| file.to_string_lossy()),
            })
        };
        let mut all = json!({
            "judge": judge,
            "pairs": self.pairs.len(),
            "tasks": self.tasks(),
            "seconds": self.per_pair(self.seconds),
            "tokens": self.tokens,
            "cost": self.cost,
            "trouble": self.trouble(),
            "verdicts": self.pairs.iter().map(described).collect::<Vec<_>>(),
        });
        for verdict in Verdict::ALL {
            all[verdict.word()] = json!(self.share(verdict));
            all[format!("{}_interval", verdict.word())] = json!(self.interval(verdict));
        }
        all
    }

    fn figures(&self, verdict: Verdict) -> Option<String> {
        let percent = 100.0 * self.share(verdict)?;
        let [low, high] = self.interval(verdict)?.map(|end| 100.0 * end);
        let count = self.with(verdict).count();
        Some(format!(
            "{percent:.0} % ({count} of {}), 95 % interval {low:.0} to {high:.0} %",
            self.pairs.len()
        ))
    }

    pub(super) fn table(&self, judge: &str) -> String {
        let line = |name: &str, value: &str| format!("{name:<16} {}\n", printable(value));
        let mut text = line("judge", judge) + &line("tasks", &self.tasks().to_string());
        let is_shown = |verdict: &Verdict| *verdict != Verdict::Unanswered || self.trouble().is_some();
        for verdict in Verdict::ALL.into_iter().filter(is_shown) {
            text.extend(self.figures(verdict).map(|figures| line(verdict.word(), &figures)));
        }
        text.extend(self.per_pair(self.seconds).map(|each| line("seconds a pair", &format!("{each:.1}"))));
        text.extend((self.tokens > 0).then(|| line("tokens in all", &self.tokens.to_string())));
        text.extend(
            self.cost.map(|cost| line("cost in all", &format!("{cost:.4}, in the server's currency"))),
        );
        text.extend(self.trouble().map(|trouble| line("trouble", trouble)));
        for Judged { task, prompt, preferred, other, reason, picture, .. } in self.with(Verdict::Wrong) {
            text.push('\n');
            text += &line("wrong about", &format!("{prompt} (task {task})"));
            text += &line("  people", &format!("prefer {preferred} to {other}"));
            text += &line("  the judge", reason);
            text.extend(picture.as_ref().map(|file| line("  see", &file.to_string_lossy())));
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Of a judge that is right about eight tasks in ten.
    fn figures(pairs: usize, tasks: usize) -> Option<String> {
        let judged = |number: usize| Judged {
            task: (number % tasks).to_string(),
            verdict: if number % 10 < 8 { Verdict::Right } else { Verdict::Wrong },
            ..Judged::default()
        };
        Agreement { pairs: (0..pairs).map(judged).collect(), ..Agreement::default() }.figures(Verdict::Right)
    }

    #[test]
    fn more_tasks_narrow_the_interval_but_more_pairs_of_a_task_do_not() {
        assert_eq!(figures(10, 10).unwrap(), "80 % (8 of 10), 95 % interval 49 to 94 %");
        assert_eq!(figures(30, 10).unwrap(), "80 % (24 of 30), 95 % interval 49 to 94 %");
        assert_eq!(figures(100, 100).unwrap(), "80 % (80 of 100), 95 % interval 71 to 87 %");
        assert_eq!(figures(0, 1), None);
    }
}
