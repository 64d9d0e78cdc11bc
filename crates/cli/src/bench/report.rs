//! A report, as JSON and as a table.

use std::path::Path;

use serde::{Deserialize, Serialize};
use sn17_core::glicko::Outcome;
use sn17_core::policy::Policy;
use sn17_environment::file::TextFile;
use sn17_generator::GeneratorArgs;
use sn17_jobs::Ready;
use sn17_outbound::address;
use sn17_program::terminal::printable;

use super::duel::Duel;
use super::name;
use super::prompt::{Prompt, short_hash};
use super::row::Row;
use super::summary::{Mean, Summary};

/// Raised only for a change that a reader of this format would misread. Readers ignore unknown fields.
const FORMAT: u64 = 1;
/// Number of reasons that the table shows.
const REASONS_SHOWN: usize = 8;
pub(super) const SYNTHETIC: &str =
    "The models are SYNTHETIC: scores and comparisons say nothing about quality.";

/// All that the rows of a run depend on.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Settings {
    pub(super) generator: Vec<String>,
    pub(super) models: String,
    pub(super) synthetic: bool,
    pub(super) seed: u32,
    pub(super) timeout_secs: u64,
    pub(super) threshold: f64,
    /// A hash of the rules for submissions and scores.
    pub(super) rules: String,
    /// A hash of the prompts.
    pub(super) prompts: String,
}

impl Settings {
    pub(super) fn new(
        generator: &[String],
        models: &Ready,
        seed: u32,
        timeout_secs: u64,
        policy: &Policy,
        looks_for_tricks: bool,
        prompts: &[Prompt],
    ) -> Self {
        let mut rules = format!("{:?}", (policy.submissions, policy.metrics));
        // A competition's hash stays that of earlier reports.
        if !looks_for_tricks {
            rules.push_str(" without tricks");
        }
        Self {
            generator: generator.iter().map(|typed| name::of(typed)).collect(),
            models: models.model_version.clone(),
            synthetic: models.synthetic,
            seed,
            timeout_secs,
            threshold: policy.submissions.threshold,
            rules: short_hash(rules.as_bytes()),
            prompts: hash_of(prompts),
        }
    }

    /// Whether the run asks its generator for the same objects.
    pub(super) fn asks_for(&self, prompts: &[Prompt], seed: u32) -> bool {
        self.seed == seed && self.prompts == hash_of(prompts)
    }

    /// Another up axis, turn or picture server makes other objects, so it counts as another generator.
    /// The flags keep their old spelling here, because saved reports are matched by these names.
    pub(super) fn with_options(mut self, options: &[GeneratorArgs]) -> Self {
        for (name, options) in self.generator.iter_mut().zip(options) {
            name.extend(options.up.first().map(|up| format!(" --up {up}")));
            name.extend(options.turn.first().map(|turn| format!(" --turn {turn}")));
            name.extend(
                options
                    .picture_server
                    .as_ref()
                    .map(|url| format!(" --picture-server {}", address::shown(url))),
            );
            name.extend(options.picture_model.as_ref().map(|model| format!(" --picture-model {model}")));
        }
        self
    }

    /// The generator names in a stored report may contain secrets.
    pub(super) fn hide_secrets(&mut self) {
        self.generator = self.generator.iter().map(|typed| name::of(typed)).collect();
    }

    pub(super) fn hash(&self) -> String {
        short_hash(format!("{self:?}").as_bytes())[..8].to_owned()
    }

    /// What is other in these settings than in those, in words.
    pub(super) fn difference(&self, those: &Self) -> &'static str {
        let differences = [
            (self.generator != those.generator, "another generator"),
            (self.prompts != those.prompts, "other prompts"),
            (self.models != those.models, "other models"),
            (self.seed != those.seed, "another seed"),
            (self.timeout_secs != those.timeout_secs, "another timeout"),
        ];
        differences.into_iter().find(|(differs, _)| *differs).map_or("other rules", |(_, words)| words)
    }

    pub(super) fn name(&self) -> String {
        self.generator.join(", ")
    }
}

fn hash_of(prompts: &[Prompt]) -> String {
    short_hash(prompts.iter().map(|prompt| prompt.key.as_str()).collect::<String>().as_bytes())
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Report {
    format: u64,
    /// The program that has written it.
    pub(super) version: String,
    pub(super) settings: Settings,
    #[serde(skip_deserializing)]
    pub(super) summary: Summary,
    #[serde(skip_deserializing)]
    pub(super) against: Option<Against>,
    pub(super) rows: Vec<Row>,
}

/// How the generator compares with another one.
#[derive(Debug, Serialize)]
pub(super) struct Against {
    pub(super) settings: Settings,
    /// Of the prompts that both have.
    pub(super) summary: Summary,
    pub(super) judge: String,
    pub(super) wins: usize,
    pub(super) draws: usize,
    pub(super) losses: usize,
    /// The share of duels won, from 0 to 1, of which a draw counts half.
    pub(super) better: Option<Mean>,
    /// The mean of this generator's score less the other's, where the same models have scored both by the same rules.
    pub(super) score_lead: Option<Mean>,
    pub(super) duels: Vec<Duel>,
}

impl Report {
    pub(super) fn new(settings: Settings, rows: Vec<Row>) -> Self {
        let version = concat!("sn17 ", env!("CARGO_PKG_VERSION")).to_owned();
        Self { format: FORMAT, version, settings, summary: Summary::of(&rows), against: None, rows }
    }

    pub(super) fn read(file: &TextFile) -> anyhow::Result<Self> {
        let head: serde_json::Value = file.json()?;
        match head["format"].as_u64() {
            Some(FORMAT) => {
                let mut report: Self = file.json()?;
                report.settings.hide_secrets();
                report.rows.iter_mut().for_each(Row::hide_secrets);
                Ok(report)
            }
            Some(format) => anyhow::bail!(
                "{} has written it in format {format}, and this program reads format {FORMAT}; use that version, or run the \
                 earlier generator again",
                head["version"].as_str().unwrap_or("another version")
            ),
            None => anyhow::bail!("it is not a report of sn17 bench"),
        }
    }

    pub(super) fn row_of(&self, prompt_key: &str) -> Option<&Row> {
        self.rows.iter().find(|row| row.prompt_key == prompt_key)
    }

    /// The figures by their names: those of the generator, and of the other one if there is one.
    pub(super) fn figures(&self) -> Vec<(&'static str, Vec<String>)> {
        let other = self.against.as_ref().map(|against| (&against.settings, &against.summary));
        let mut figures: Vec<(_, Vec<String>)> = Vec::new();
        for (settings, summary) in [(&self.settings, &self.summary)].into_iter().chain(other) {
            let lines = [("generator", settings.name()), ("models", settings.models.clone())]
                .into_iter()
                .chain(summary.lines());
            for (at, (name, figure)) in lines.enumerate() {
                match figures.get_mut(at) {
                    Some((_, figures)) => figures.push(figure),
                    None => figures.push((name, vec![figure])),
                }
            }
        }
        figures
    }

    pub(super) fn is_synthetic(&self) -> bool {
        self.settings.synthetic || self.against.as_ref().is_some_and(|against| against.settings.synthetic)
    }

    pub(super) fn table(&self, page: &Path) -> String {
        let figures = self.figures();
        let width = figures.iter().map(|(_, figures)| figures[0].chars().count()).max().unwrap_or_default();
        let line = |(name, figures): &(_, Vec<String>)| {
            format!("{name:<23}{:<width$}   {}", figures[0], figures[1..].concat())
        };
        let mut lines: Vec<String> = figures.iter().map(line).collect();
        let reasons = &self.summary.reasons;
        for reason in reasons.iter().take(REASONS_SHOWN) {
            lines.push(format!("{:<23}{}", reason.heading(), reason.reason));
        }
        lines.extend((reasons.len() > REASONS_SHOWN).then(|| "the HTML report has more reasons".to_owned()));
        lines.push(String::new());
        lines.extend(self.against.iter().flat_map(|against| [against.conclusion(), against.details()]));
        lines.extend(self.is_synthetic().then(|| SYNTHETIC.to_owned()));
        lines.push(format!("page: {}", page.display()));
        lines.iter().map(|line| format!("{}\n", printable(line.trim_end()))).collect()
    }
}

impl Against {
    pub(super) fn new(own: &Report, other: &Report, judge: String, duels: Vec<Duel>) -> Self {
        let pairs: Vec<(&Row, &Row)> = duels
            .iter()
            .filter_map(|duel| own.row_of(&duel.prompt_key).zip(other.row_of(&duel.prompt_key)))
            .collect();
        let leads = pairs.iter().filter_map(|(own, other)| Some(own.measured?.score - other.measured?.score));
        let is_alike =
            (&own.settings.models, &own.settings.rules) == (&other.settings.models, &other.settings.rules);
        let count = |outcome| duels.iter().filter(|duel| duel.outcome == Some(outcome)).count();
        let points = || duels.iter().filter_map(|duel| Some(duel.outcome?.left_score()));
        // With two more wins and losses, as Agresti and Coull have it, five of five is no certainty.
        let error = Mean::of(points().chain([0.0, 0.0, 1.0, 1.0])).and_then(|mean| mean.error);
        Self {
            settings: other.settings.clone(),
            summary: Summary::of(&pairs.iter().map(|(_, other)| (*other).clone()).collect::<Vec<_>>()),
            judge,
            wins: count(Outcome::Left),
            draws: count(Outcome::Draw),
            losses: count(Outcome::Right),
            better: Mean::of(points()).map(|mean| Mean { error, ..mean }),
            score_lead: Mean::of(leads).filter(|_| is_alike),
            duels,
        }
    }

    /// The result in a sentence. A difference of less than two errors may be chance.
    pub(super) fn conclusion(&self) -> String {
        let Some(Mean { mean, error: Some(error) }) = self.better else {
            return "The judge has decided nothing; `sn17 judge try` shows what is wrong with it.".to_owned();
        };
        // Few duels are drawn towards a half by the same two wins and losses as in the error.
        let duels = (self.wins + self.draws + self.losses) as f64;
        let meaning = match (mean - 0.5) * duels / (duels + 4.0) / error {
            2.0.. => "it is the better one",
            ..=-2.0 => "it is the worse one",
            _ => "no clear difference",
        };
        format!("The first generator is better in {:.0} % ± {:.0}: {meaning}.", 100.0 * mean, 100.0 * error)
    }

    pub(super) fn details(&self) -> String {
        let Self { wins, draws, losses, judge, .. } = self;
        let undecided = match self.duels.len() - wins - draws - losses {
            0 => String::new(),
            count => format!(", {count} undecided"),
        };
        let lead = self.score_lead.map_or_else(
            || "The scores cannot be compared.".to_owned(),
            |lead| format!("Its score differs by {}{lead}.", if lead.mean < 0.0 { "" } else { "+" }),
        );
        format!(
            "{wins} better, {draws} equal (counting half), {losses} worse{undecided}; judge: {judge}. {lead}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::row::tests::scored;

    fn report(models: &str, score: f64) -> Report {
        let settings = Settings { models: models.to_owned(), ..Settings::default() };
        Report::new(settings, (1..=50).map(|number| scored(number, score)).collect())
    }

    fn against(other: &Report, [wins, draws, losses]: [usize; 3]) -> Against {
        let outcomes =
            [vec![Outcome::Left; wins], vec![Outcome::Draw; draws], vec![Outcome::Right; losses]].concat();
        let duel = |(outcome, number): (_, u8)| Duel {
            prompt_key: number.to_string(),
            outcome: Some(outcome),
            reason: String::new(),
        };
        Against::new(
            &report("open", 0.8),
            other,
            "built-in".to_owned(),
            outcomes.into_iter().zip(1..).map(duel).collect(),
        )
    }

    #[test]
    fn a_difference_is_clear_only_beyond_its_error() {
        for (outcomes, words) in [
            ([30, 1, 19], "better in 61 % ± 7: no clear difference."),
            ([25, 20, 5], "better in 70 % ± 5: it is the better one."),
            ([0, 0, 50], "better in 0 % ± 3: it is the worse one."),
            ([2, 0, 0], "better in 100 % ± 21: no clear difference."),
            ([0, 0, 0], "what is wrong with it."),
        ] {
            let conclusion = against(&report("open", 0.7), outcomes).conclusion();
            assert!(conclusion.ends_with(words), "{conclusion}");
        }
    }

    #[test]
    fn scores_of_other_models_are_not_compared() {
        assert!(against(&report("open", 0.7), [3, 0, 0]).details().ends_with("differs by +0.100 ± 0.000."));
        assert!(against(&report("original", 0.7), [3, 0, 0]).details().ends_with("cannot be compared."));
    }

    #[test]
    fn a_report_of_another_version_is_read_unless_its_format_is_another() {
        let read = |change: fn(&mut serde_json::Value)| {
            let mut json = serde_json::to_value(report("open", 0.8)).unwrap();
            change(&mut json);
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, json.to_string()).unwrap();
            Report::read(&TextFile::read(file.path(), 1 << 20).unwrap()).map_err(|error| error.to_string())
        };
        assert_eq!(read(|json| json["rows"][0]["later"] = 1.into()).unwrap().rows.len(), 50);
        let later = read(|json| (json["format"], json["version"]) = (2.into(), "sn17 9.0".into()));
        assert!(later.unwrap_err().starts_with("sn17 9.0 has written it in format 2"));
        assert_eq!(
            read(|json| *json = serde_json::json!([])).unwrap_err(),
            "it is not a report of sn17 bench"
        );
    }

    #[test]
    fn the_secrets_in_a_report_of_an_earlier_version_are_not_passed_on() {
        let mut earlier = report("open", 0.8);
        earlier.settings.generator = vec!["http://gpu/?token=hidden".to_owned()];
        earlier.rows[0].reason =
            Some("the generator at http://gpu/generate/?token=hidden does not answer".to_owned());
        let file = TextFile::of(Path::new("report.json"), &serde_json::to_vec(&earlier).unwrap()).unwrap();
        assert!(!serde_json::to_string(&Report::read(&file).unwrap()).unwrap().contains("hidden"));
    }
}
