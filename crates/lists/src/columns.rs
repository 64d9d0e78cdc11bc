//! The names of the columns of a list of objects, and what each column holds.

use crate::delimited::DELIMITERS;
use crate::measures::{self, Unit};

/// What a column may be called, the best name first: in lower case, without spaces and punctuation.
pub(crate) type Names = &'static [&'static str];

#[rustfmt::skip]
const NAME: Names = &[
    "name", "names", "title", "assetname", "propname", "objectname", "filename", "asset", "prop", "object", "item",
];
pub(crate) const PROMPT: Names = &["prompt", "prompts", "textprompt", "text", "description", "caption"];
const IMAGE: Names =
    &["image", "images", "picture", "pictures", "photo", "imageurl", "imagepath", "imagefile"];
const TAGS: Names = &["tags", "tag", "labels", "keywords", "category"];
const SEED: Names = &["seed", "seeds"];
const GENERATORS: Names = &["generator", "generators", "miner", "miners"];

// The following names count only in a table that cannot be read with the names above. An `ID` beside a `prompt` is ignored,
// and reading it would rename assets that are already paid for.
#[rustfmt::skip]
const OTHER_NAME: Names = &[
    "assetid", "nom", "nombre", "nome", "naam", "namn", "nazwa", "bezeichnung", "название", "имя", "名前", "名称", "이름", "id",
];
#[rustfmt::skip]
const OTHER_PROMPT: Names = &[
    "aiprompt", "3dprompt", "generationprompt", "prompttext", "descriptions", "beschreibung", "descripción", "descripcion",
    "descrição", "descrizione", "beschrijving", "omschrijving", "beskrivning", "opis", "описание", "промпт", "プロンプト", "説明",
    "提示词", "描述", "프롬프트", "설명",
];
const OTHER_IMAGE: Names =
    &["bild", "imagen", "imagem", "immagine", "foto", "изображение", "画像", "图片", "이미지"];

const SIZE: Names = &["size", "longestside", "maxsize"];
const HEIGHT: Names = &["height"];
const SIZE_UNIT: Names = &["sizeunit", "unit", "units", "uom", "heightunit"];
const HEIGHT_UNIT: Names = &["heightunit", "unit", "units", "uom", "sizeunit"];
const ORIGIN: Names = &["pivot", "origin", "pivotpoint"];
#[rustfmt::skip]
const TRIANGLES: Names = &[
    "triangles", "tris", "trianglebudget", "tribudget", "trianglecount", "tricount", "maxtriangles", "maxtris", "polycount",
    "polybudget", "polygons", "polys",
];

/// A column whose name has "prompt" and one of these words is about the prompt, but is not the prompt.
#[rustfmt::skip]
const NOT_THE_PROMPT: [&str; 20] = [
    "negative", "neg", "image", "texture", "style", "old", "id", "status", "note", "notes", "length", "author", "by", "ok",
    "done", "approved", "date", "version", "strength", "language",
];

/// The positions of a table's columns.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Columns {
    pub(crate) name: Option<usize>,
    pub(crate) prompt: Option<usize>,
    /// A column such as `AI prompt`. If it has any text, it takes precedence over a `prompt` that is called `Description`.
    pub(crate) better_prompt: Option<usize>,
    /// The name that goes with `better_prompt`.
    pub(crate) better_name: Option<usize>,
    pub(crate) image: Option<usize>,
    pub(crate) tags: Option<usize>,
    pub(crate) seed: Option<usize>,
    pub(crate) generators: Option<usize>,
    pub(crate) size: Option<(usize, Option<Unit>)>,
    pub(crate) height: Option<(usize, Option<Unit>)>,
    /// The columns that may have the units of a row's size and of its height.
    pub(crate) units: [Option<usize>; 2],
    pub(crate) origin: Option<usize>,
    pub(crate) triangles: Option<usize>,
}

impl Columns {
    pub(crate) fn of(names: &[String]) -> Self {
        let plain: Vec<String> = names.iter().map(|name| plain_name(name)).collect();
        let place = |known: Names| known.iter().find_map(|known| plain.iter().position(|name| name == known));
        let mut columns = Self {
            name: place(NAME),
            prompt: place(PROMPT),
            better_prompt: None,
            better_name: place(NAME).or_else(|| place(OTHER_NAME)),
            image: place(IMAGE),
            tags: place(TAGS),
            seed: place(SEED),
            generators: place(GENERATORS),
            size: length_column(names, SIZE),
            height: length_column(names, HEIGHT),
            units: [place(SIZE_UNIT), place(HEIGHT_UNIT)],
            origin: place(ORIGIN),
            triangles: place(TRIANGLES),
        };
        if columns.prompt.is_none_or(|place| !plain[place].contains("prompt")) {
            columns.better_prompt = names.iter().position(|name| mentions_prompt(name));
        }
        if !columns.has_content() {
            columns.prompt = place(OTHER_PROMPT);
            columns.image = place(OTHER_IMAGE);
            columns.name = columns.better_name;
        }
        columns
    }

    /// Whether a column says what to generate.
    pub(crate) fn has_content(&self) -> bool {
        self.prompt.or(self.better_prompt).or(self.image).is_some()
    }

    /// Whether the table can only change the settings of existing assets.
    pub(crate) fn has_only_settings(&self) -> bool {
        !self.has_content() && self.main().is_some()
    }

    /// The column that says what to generate, or else the first setting of the named assets.
    pub(crate) fn main(&self) -> Option<usize> {
        let lengths = self.size.or(self.height).map(|(place, _)| place);
        let settings = [self.seed, lengths, self.triangles, self.generators, self.origin, self.tags];
        let setting = settings.into_iter().flatten().next().filter(|_| self.name.is_some());
        self.better_prompt.or(self.prompt).or(self.image).or(setting)
    }
}

/// The number of different columns that these cells name, not counting the mesh settings.
pub(crate) fn count_known(cells: &[String]) -> usize {
    let plain: Vec<String> = cells.iter().map(|cell| plain_name(cell)).collect();
    let columns: [&[Names]; 6] = [
        &[NAME, OTHER_NAME],
        &[PROMPT, OTHER_PROMPT],
        &[IMAGE, OTHER_IMAGE],
        &[TAGS],
        &[SEED],
        &[GENERATORS],
    ];
    let is_named = |names: &Names| plain.iter().any(|name| names.contains(&name.as_str()));
    columns.iter().filter(|column| column.iter().any(is_named)).count()
}

/// `Image URL (optional)` as `imageurl`. Delimiters stay, so that a line which is split by the wrong delimiter names nothing.
pub(crate) fn plain_name(name: &str) -> String {
    let without_remark = name.strip_suffix(')').and_then(|name| name.rsplit_once('('));
    let name = without_remark.map_or(name, |(name, _)| name).to_lowercase();
    name.chars().filter(|letter| letter.is_alphanumeric() || DELIMITERS.contains(letter)).collect()
}

pub(crate) fn is_name_heading(cell: &str) -> bool {
    is_among(cell, NAME) || is_among(cell, OTHER_NAME)
}

pub(crate) fn is_prompt_heading(cell: &str) -> bool {
    is_among(cell, PROMPT) || is_among(cell, OTHER_PROMPT)
}

/// Whether a cell is the word `prompt` or a variant, unlike `Description` or `needs prompt`.
pub(crate) fn is_prompt(cell: &str) -> bool {
    is_prompt_heading(cell) && plain_name(cell).contains("prompt")
}

pub(crate) fn is_among(cell: &str, names: Names) -> bool {
    names.contains(&plain_name(cell).as_str())
}

fn words_of(name: &str) -> Vec<String> {
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

pub(crate) fn mentions_prompt(name: &str) -> bool {
    let words = words_of(name);
    words.iter().any(|word| ["prompt", "prompts", "aiprompt", "textprompt"].contains(&word.as_str()))
        && !words.iter().any(|word| NOT_THE_PROMPT.contains(&word.as_str()))
}

/// Finds a column such as `Height`, `height_cm` or `Size in m`, but not `Size (MB)`.
fn length_column(names: &[String], known: Names) -> Option<(usize, Option<Unit>)> {
    names.iter().enumerate().find_map(|(place, name)| {
        let mut words = words_of(name);
        words.retain(|word| word != "optional");
        let unit = words.last().and_then(|word| measures::unit(word));
        if unit.is_some() {
            words.pop();
            words.pop_if(|word| word == "in");
        }
        known.contains(&words.concat().as_str()).then_some((place, unit))
    })
}
