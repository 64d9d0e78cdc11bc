//! The lists of a history, and how people edit them. Few names and prompts make lists collide often.

use fastrand::Rng;
use sn17_list_model::{Field, List, ListName, Row, is_image};

use crate::history::GENERATORS;

pub(crate) const NAMES: [&str; 6] = ["mug", "gem", "tree", "gate", "rock", "lamp"];
pub(crate) const PROMPTS: [&str; 8] = ["red", "blue", "green", "mossy", "rusty", "tall", "flat", "shiny"];
const IMAGES: [&str; 2] = ["photo1", "photo2"];
/// In millimetres. None is the size of an STL file without a setting.
const SIZES: [&str; 4] = ["", "20", "50", "70"];
pub(crate) const SEEDS: [&str; 2] = ["7", "8"];
const ROWS_MAX: usize = 4;

/// The lists that one history uses, as `FILE` or `FILE/SHEET`.
const FAMILIES: [&[&str]; 8] = [
    &["summer"],
    &["summer"],
    &["summer", "winter"],
    &["summer", "winter", "fixes"],
    &["kit/castle", "kit/space"],
    &["kit/castle", "kit/space", "kit/fort", "kit"],
    &[UNNAMED],
    &["summer", UNNAMED],
];
/// The list whose rows have no names.
const UNNAMED: &str = "notes";

/// One list with all its revisions. A colleague may still have any of them.
pub(crate) struct Document {
    name: &'static str,
    revisions: Vec<Vec<Row>>,
}

impl Document {
    /// Lists that resemble each other.
    pub(crate) fn family(rng: &mut Rng) -> Vec<Self> {
        let mut common = vec![Row::new(); rng.usize(2..ROWS_MAX)];
        for (row, name) in common.iter_mut().zip(NAMES) {
            *row = [(Field::Name, name.to_owned()), (Field::Content, content(rng))].into();
        }
        if rng.bool() {
            set_cell(rng, &mut common, Field::Size, &SIZES);
        }
        let mut family = Vec::new();
        for name in rng.choice(FAMILIES).unwrap() {
            let mut document = Self { name, revisions: Vec::new() };
            document.add_revision(rng, common.clone());
            family.push(document);
        }
        family
    }

    pub(crate) const fn empty() -> Self {
        Self { name: "summer", revisions: Vec::new() }
    }

    pub(crate) fn edit(&mut self, rng: &mut Rng) {
        self.add_revision(rng, self.latest().rows);
    }

    fn add_revision(&mut self, rng: &mut Rng, mut rows: Vec<Row>) {
        for _ in 0..rng.usize(1..3) {
            edit(rng, &mut rows);
        }
        if self.name == UNNAMED {
            rows = rows.iter().map(|row| text_line(rng, row)).collect();
        }
        self.revisions.push(rows);
    }

    /// Adds a row, or gives a row a prompt or a size that no row has had.
    pub(crate) fn edit_simply(&mut self, rng: &mut Rng) {
        let mut rows = self.revisions.last().cloned().unwrap_or_default();
        let number = self.revisions.len();
        let content = if rng.usize(..4) == 0 { format!("photo{number}") } else { format!("thing{number}") };
        if rows.len() < 2 || (rows.len() < ROWS_MAX && rng.bool()) {
            let name = NAMES[rows.len()].to_owned();
            rows.push([(Field::Name, name), (Field::Content, content), (Field::Size, String::new())].into());
        } else {
            let (field, cell) =
                if rng.bool() { (Field::Content, content) } else { (Field::Size, (10 + number).to_string()) };
            // The unchanged first row lets a fresh folder find the batch.
            let place = rng.usize(1..rows.len());
            rows[place].insert(field, cell);
        }
        self.revisions.push(rows);
    }

    pub(crate) fn latest(&self) -> List {
        self.list(self.revisions.len() - 1)
    }

    pub(crate) fn any_copy(&self, rng: &mut Rng) -> List {
        self.list(rng.usize(..self.revisions.len()))
    }

    fn list(&self, revision: usize) -> List {
        let (file, sheet) =
            self.name.split_once('/').map_or((self.name, None), |(file, sheet)| (file, Some(sheet)));
        // `fort` is a new name of `castle`.
        let other_sheet = sheet.map(|sheet| if sheet == "space" { "castle" } else { "space" });
        let rows = self.revisions[revision].clone();
        // Some revisions have an empty image column, which replaces an earlier image with the prompt.
        let has_image_column = revision % 3 == 2 || rows.iter().any(|row| is_image(&row[&Field::Content]));
        List {
            name: ListName { file: file.to_owned(), sheet: sheet.map(str::to_owned) },
            other_sheets: Vec::from_iter(other_sheet.map(str::to_owned)),
            rows,
            keeps_images: self.name == UNNAMED || !has_image_column,
        }
    }
}

pub(crate) fn pick(rng: &mut Rng, choices: &[&str]) -> String {
    (*rng.choice(choices).unwrap()).to_owned()
}

fn content(rng: &mut Rng) -> String {
    if rng.usize(..7) == 0 { pick(rng, &IMAGES) } else { pick(rng, &PROMPTS) }
}

/// An image is named after its file, so only a text prompt makes an unnamed row.
fn text_line(rng: &mut Rng, row: &Row) -> Row {
    let prompt = Some(row[&Field::Content].clone()).filter(|prompt| PROMPTS.contains(&prompt.as_str()));
    [(Field::Content, prompt.unwrap_or_else(|| pick(rng, &PROMPTS)))].into()
}

/// Every row keeps the same columns.
fn edit(rng: &mut Rng, rows: &mut Vec<Row>) {
    let (one, other) = (rng.usize(..rows.len()), rng.usize(..rows.len()));
    match rng.usize(..20) {
        0..3 if rows.len() < ROWS_MAX => {
            let mut row = rows[one].clone();
            row.extend([(Field::Name, pick(rng, &NAMES)), (Field::Content, content(rng))]);
            rows.insert(other, row);
        }
        3 if rows.len() < ROWS_MAX => rows.push(rows[one].clone()),
        4..6 if rows.len() > 1 => drop(rows.remove(one)),
        6..8 => drop(rows[one].insert(Field::Name, pick(rng, &NAMES))),
        8 => rows.swap(one, other),
        9 => {
            let (first, second) = (rows[one][&Field::Content].clone(), rows[other][&Field::Content].clone());
            rows[one].insert(Field::Content, second);
            rows[other].insert(Field::Content, first);
        }
        10..13 => set_cell(rng, rows, Field::Size, &SIZES),
        13 => set_cell(rng, rows, Field::Seed, &["", SEEDS[0], SEEDS[1]]),
        14 => set_cell(rng, rows, Field::Generator, &["", GENERATORS[0], GENERATORS[1]]),
        15 => {
            for row in rows {
                row.retain(|field, _| matches!(field, Field::Name | Field::Content));
            }
        }
        _ => drop(rows[one].insert(Field::Content, content(rng))),
    }
}

fn set_cell(rng: &mut Rng, rows: &mut [Row], field: Field, choices: &[&str]) {
    for row in rows.iter_mut() {
        row.entry(field).or_default();
    }
    rows[rng.usize(..rows.len())].insert(field, pick(rng, choices));
}
