//! A report's page: one file with its pictures, and without a script.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_core::glicko::Outcome;
use sn17_http::page::shared::escaped;

use super::duel;
use super::duel::Duel;
use super::folder::{Folder, Part};
use super::report::{Report, SYNTHETIC};
use super::row::Row;
use super::summary::{megabytes, seconds};

type Side<'a> = (&'a Folder, &'a Report);

/// The page of a report, beside the one that it is compared with.
pub(super) fn write(own: Side<'_>, other: Option<Side<'_>>) -> String {
    let (_, report) = own;
    let title = escaped(&report.settings.name());
    let warning =
        if report.is_synthetic() { format!(r#"<p class="warning">{SYNTHETIC}</p>"#) } else { String::new() };
    let conclusion = report.against.as_ref().map(|against| {
        format!(
            r#"<p class="conclusion">{}</p><p class="soft">{}</p>"#,
            against.conclusion(),
            escaped(&against.details())
        )
    });
    format!(
        r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'">
<title>Bench of {title}</title>
<style>{style}</style>
<header><h1>Bench of <code>{title}</code></h1>
<p class="soft">{count} prompts, seed {seed}, accepted from a score of {threshold}. Written by {version}.</p>
{warning}{conclusion}</header>
<main><div class="overview">{figures}{reasons}</div>
<h2>Objects, worst first</h2>
<div class="objects{pairs}">{objects}</div></main>
</html>
"#,
        style = include_str!("page.css"),
        count = report.rows.len(),
        seed = report.settings.seed,
        threshold = report.settings.threshold,
        version = escaped(&report.version),
        conclusion = conclusion.unwrap_or_default(),
        figures = figures(report),
        reasons = reasons(report),
        pairs = if other.is_some() { " pairs" } else { "" },
        objects = objects(own, other),
    )
}

fn figures(report: &Report) -> String {
    let row = |(name, figures): (&str, Vec<String>)| {
        let cells: String = figures.iter().map(|figure| format!("<td>{}", escaped(figure))).collect();
        let class = if name.starts_with(' ') { r#" class="part""# } else { "" };
        format!(r#"<tr{class}><th scope="row">{}{cells}"#, name.trim())
    };
    format!(
        "<section><h2>Figures</h2><table>{}</table></section>",
        report.figures().into_iter().map(row).collect::<String>()
    )
}

fn reasons(report: &Report) -> String {
    let other =
        report.against.as_ref().map(|against| ("Not accepted from the second generator", &against.summary));
    let lists = [("Not accepted", &report.summary)].into_iter().chain(other).map(|(title, summary)| {
        let rows = summary.reasons.iter().map(|reason| {
            format!(r#"<tr><th scope="row">{}<td>{}"#, reason.heading(), escaped(&reason.reason))
        });
        let rows: String = rows.collect();
        let list = if rows.is_empty() {
            r#"<p class="soft">None.</p>"#.to_owned()
        } else {
            format!("<table>{rows}</table>")
        };
        format!("<h2>{title}</h2>{list}")
    });
    format!("<section>{}</section>", lists.collect::<String>())
}

fn objects((folder, report): Side<'_>, other: Option<Side<'_>>) -> String {
    let duel_of =
        |row: &Row| report.against.as_ref()?.duels.iter().find(|duel| duel.prompt_key == row.prompt_key);
    let mut rows: Vec<(&Row, Option<&Duel>)> = report.rows.iter().map(|row| (row, duel_of(row))).collect();
    let points = |duel: Option<&Duel>| duel.and_then(|duel| duel.outcome).map_or(0.5, Outcome::left_score);
    rows.sort_by(|(one, first), (other, second)| {
        points(*first)
            .total_cmp(&points(*second))
            .then(one.score().total_cmp(&other.score()))
            .then(one.verdict.cmp(&other.verdict))
    });
    let article = |(row, duel): (&Row, Option<&Duel>)| {
        let asked = row.is_picture.then(|| picture(folder, row, Part::SmallPrompt, "The prompt")).flatten();
        let rival = other.and_then(|(folder, other)| Some(object(folder, other.row_of(&row.prompt_key)?)));
        let outcome = duel.map(|duel| {
            let name = duel::name(duel.outcome);
            format!(r#"<p class="duel"><b class="{name}">{name}</b> {}</p>"#, escaped(&duel.reason))
        });
        format!(
            r#"<article><h3>{}<span class="soft">{}</span> <bdi>{}</bdi></h3>{}{}{}</article>
"#,
            asked.unwrap_or_default(),
            row.number,
            escaped(&row.prompt),
            outcome.unwrap_or_default(),
            object(folder, row),
            rival.unwrap_or_default(),
        )
    };
    rows.into_iter().map(article).collect()
}

fn object(folder: &Folder, row: &Row) -> String {
    let views =
        row.measured.and_then(|_| picture(folder, row, Part::SmallViews, "The object from four sides"));
    let score = row.measured.map(|measured| format!(" <strong>{:.3}</strong>", measured.score));
    let faults: String =
        row.reason.iter().chain(&row.remarks).map(|fault| format!("<p>{}</p>", escaped(fault))).collect();
    let metrics = row.measured.map(|measured| {
        let metrics = measured.metrics;
        format!(
            "quality {:.2}, alignment {:.2}, depth {:.2}<br>",
            metrics.iqa, metrics.alignment, measured.likeness.sides
        )
    });
    let size =
        row.size.map(|size| format!(", {} splats, {}", size.splats, megabytes(size.file_bytes as f64)));
    format!(
        r#"<figure>{}<figcaption><p><b class="{verdict}">{verdict}</b>{}</p>{faults}<p class="soft">{}{}{}</p></figcaption></figure>"#,
        views.unwrap_or_else(|| r#"<div class="none">no image</div>"#.to_owned()),
        score.unwrap_or_default(),
        metrics.unwrap_or_default(),
        row.seconds.map(seconds).unwrap_or_default(),
        size.unwrap_or_default(),
        verdict = row.verdict.name(),
    )
}

fn picture(folder: &Folder, row: &Row, part: Part, words: &str) -> Option<String> {
    let jpeg = BASE64_STANDARD.encode(folder.read(row.number, part).ok()?);
    Some(format!(r#"<img alt="{words}" loading="lazy" src="data:image/jpeg;base64,{jpeg}">"#))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::report::{Against, Settings};
    use crate::bench::row::tests::scored;

    #[test]
    fn the_worst_come_first_and_all_that_others_have_written_stays_text() {
        let markup = || "<script>\"x\"</script>".to_owned();
        let settings = Settings { generator: vec![markup()], models: markup(), ..Settings::default() };
        let path = tempfile::tempdir().unwrap();
        let folder = Folder::choose(Some(path.path()), &settings).unwrap();
        let hostile =
            Row { prompt: markup(), reason: Some(markup()), remarks: vec![markup()], ..scored(4, 0.9) };
        let rows = vec![scored(1, 0.8), scored(2, 0.3), scored(3, 0.7), hostile];
        let [mut report, other] = [(); 2].map(|()| Report::new(settings.clone(), rows.clone()));
        let order = |page: &str| [1, 2, 3].map(|number| page.find(&format!("thing {number}")).unwrap());

        let [first, second, third] = order(&write((&folder, &report), None));
        assert!(second < third && third < first);

        let lost = Duel { prompt_key: "1".to_owned(), outcome: Some(Outcome::Right), reason: markup() };
        report.against = Some(Against::new(&report, &other, markup(), vec![lost]));
        let page = write((&folder, &report), Some((&folder, &other)));
        let [first, second, third] = order(&page);
        assert!(first < second && second < third);
        assert!(!page.contains("<script") && page.contains("&lt;script&gt;&quot;x"));
    }
}
