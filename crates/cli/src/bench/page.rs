//! A report's page: one file with its pictures, and without a script.

use askama::Template;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_core::glicko::Outcome;

use super::duel;
use super::duel::Duel;
use super::folder::{Folder, Part};
use super::report::{Report, SYNTHETIC};
use super::row::Row;
use super::summary::{megabytes, seconds};

const STYLE: &str = include_str!("page.css");

type Side<'a> = (&'a Folder, &'a Report);

#[derive(Template)]
#[template(path = "bench.html")]
struct Page<'a> {
    folder: &'a Folder,
    report: &'a Report,
    other: Option<Side<'a>>,
    /// Worst first.
    rows: Vec<(&'a Row, Option<&'a Duel>)>,
}

/// The page of a report, beside the one that it is compared with.
pub(super) fn write((folder, report): Side<'_>, other: Option<Side<'_>>) -> String {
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
    Page { folder, report, other, rows }.to_string()
}

impl Page<'_> {
    /// The second generator's result for the same prompt.
    fn rival_of(&self, row: &Row) -> Option<(&Folder, &Row)> {
        let (folder, report) = self.other?;
        Some((folder, report.row_of(&row.prompt_key)?))
    }
}

const fn outcome_of(duel: &Duel) -> &'static str {
    duel::name(duel.outcome)
}

fn time_and_size(row: &Row) -> String {
    let size =
        row.size.map(|size| format!(", {} splats, {}", size.splats, megabytes(size.file_bytes as f64)));
    row.seconds.map(seconds).into_iter().chain(size).collect()
}

fn prompt_image(folder: &Folder, row: &Row) -> Option<String> {
    row.is_picture.then(|| in_base64(folder, row, Part::SmallPrompt))?
}

fn views(folder: &Folder, row: &Row) -> Option<String> {
    row.measured.and_then(|_| in_base64(folder, row, Part::SmallViews))
}

fn in_base64(folder: &Folder, row: &Row, part: Part) -> Option<String> {
    Some(BASE64_STANDARD.encode(folder.read(row.number, part).ok()?))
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
        assert!(!page.contains("<script") && page.contains("&#60;script&#62;&#34;x"));
    }
}
