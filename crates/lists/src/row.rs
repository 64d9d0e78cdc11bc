//! Turns the cells of one row into a request, or into the reason why the row cannot be used.

use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::asset::field::Field;
use sn17_teams::model::batch::api::ListRow;
use sn17_teams::model::batch::list_file::{ParsedList, RowProblem};
use sn17_wire::labels::{read_name, read_tags};

use crate::cell::{
    LINE_BREAK, UNCALCULATED, is_certain_error, is_separator, is_spreadsheet_error, is_unfinished, one_line,
};
use crate::columns::Columns;
use crate::notes::shortened;
use crate::{image, numbers};

/// A name such as `Chair.glb` loses these extensions.
const OBJECT_EXTENSIONS: [&str; 11] =
    ["3mf", "fbx", "glb", "gltf", "obj", "ply", "sog", "splat", "spz", "stl", "usdz"];
/// Maximum number of generators in one row, each of which delivers one of the row's results.
const GENERATORS_MAX: usize = u8::MAX as usize;

/// A row as it is written. A missing cell is empty.
#[derive(Debug, Default)]
pub(crate) struct Cells {
    pub(crate) line: usize,
    /// Where the cells are.
    pub(crate) columns: Columns,
    pub(crate) name: String,
    pub(crate) prompt: String,
    pub(crate) image: String,
    pub(crate) tags: String,
    pub(crate) seed: String,
    pub(crate) generators: String,
    pub(crate) mesh: MeshSettings,
    /// The fields whose cells are empty. An absent column and an unusable value clear nothing.
    pub(crate) clear: Vec<Field>,
}

impl Cells {
    /// Whether the row says what to generate, or names the asset that gets its settings.
    pub(crate) fn has_content(&self) -> bool {
        if self.columns.has_only_settings() {
            return !is_separator(&self.name);
        }
        !(self.image.is_empty() && is_separator(&self.prompt))
    }

    pub(crate) fn has_only_prompt(&self) -> bool {
        let others = [&self.name, &self.image, &self.tags, &self.seed, &self.generators];
        others.iter().all(|cell| cell.is_empty())
            && self.mesh == MeshSettings::default()
            && self.image().is_none()
    }

    pub(crate) fn is_same_object(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }

    fn identity(&self) -> [&str; 5] {
        [&self.name, &self.prompt, &self.image, &self.seed, &self.generators]
    }

    /// Returns whether the row is usable.
    pub(crate) fn add_to(&self, list: &mut ParsedList) -> bool {
        let request = self.request();
        let is_usable = request.is_ok();
        match request {
            Ok(row) => list.rows.push(row),
            Err(message) => self.skip(list, &message),
        }
        is_usable
    }

    pub(crate) fn skip(&self, list: &mut ParsedList, message: &str) {
        let name = shortened(&self.title());
        list.problems.push(RowProblem { line: self.line_number(), name, message: message.to_owned() });
        self.omit(list);
    }

    /// Records that the list still has the row, so that the row keeps its asset.
    pub(crate) fn omit(&self, list: &mut ParsedList) {
        let has_image = self.image().is_some();
        let has_name = has_image || !(self.name.is_empty() || is_certain_error(&self.name));
        list.omitted.push(ListRow {
            name: has_name.then(|| self.title()),
            prompt: self.words().filter(|_| !has_image),
            seed: numbers::seed(&self.seed).ok(),
            generators: self.generator_names().unwrap_or_default(),
            ..ListRow::default()
        });
    }

    fn line_number(&self) -> u32 {
        u32::try_from(self.line).unwrap_or(u32::MAX)
    }

    /// The image in its own column, or the image that the prompt names.
    pub(crate) fn image(&self) -> Option<String> {
        let own = Some(self.image.as_str()).filter(|image| !image.is_empty());
        // A table from Windows has `photos\mug.jpg`.
        own.or_else(|| image::named_by(&self.prompt)).map(|image| image.replace('\\', "/"))
    }

    fn words(&self) -> Option<String> {
        image::named_by(&self.prompt)
            .is_none()
            .then(|| one_line(&self.prompt))
            .filter(|words| !words.is_empty())
    }

    /// The name, else the prompt, else the image's file name.
    pub(crate) fn title(&self) -> String {
        if self.name.is_empty() {
            return self.words().or_else(|| Some(one_line(&image::stem(&self.image()?)))).unwrap_or_default();
        }
        let file = self.name.rsplit_once('.').filter(|(stem, extension)| {
            !stem.is_empty() && OBJECT_EXTENSIONS.iter().any(|known| extension.eq_ignore_ascii_case(known))
        });
        one_line(file.map_or(&self.name, |(stem, _)| stem))
    }

    fn request(&self) -> Result<ListRow, String> {
        let prompt = self.words();
        let image = self.image();
        self.check_content(image.as_deref(), prompt.as_deref())?;
        let seed = (!self.seed.is_empty()).then(|| numbers::seed(&self.seed)).transpose();
        // Without a name the library shows the prompt, which an image's task does not have.
        let name = if self.name.is_empty() && image.is_none() { String::new() } else { self.title() };
        Ok(ListRow {
            line: self.line_number(),
            name: read_name(&name).map_err(|error| format!("the name {error}"))?,
            prompt,
            image,
            tags: read_tags(items(&self.tags)).map_err(|error| format!("the row {error}"))?,
            seed: seed.map_err(|rule| format!("the seed `{}` {rule}", shortened(&self.seed)))?,
            generators: self.generator_names()?,
            mesh: self.mesh,
            clear: self.clear.clone(),
            ..ListRow::default()
        })
    }

    fn check_content(&self, image: Option<&str>, prompt: Option<&str>) -> Result<(), String> {
        if self.identity().contains(&UNCALCULATED) || self.tags == UNCALCULATED {
            return Err(
                "a formula has no saved result: open the workbook in a spreadsheet program, and save it"
                    .to_owned(),
            );
        }
        // These cells identify the object, so an error in one would rename its file or order it again.
        for (column, cell) in [("name", &self.name), ("seed", &self.seed), ("generator", &self.generators)] {
            if is_certain_error(cell) {
                return Err(format!(
                    "the {column} `{}` is a spreadsheet error: correct the cell",
                    shortened(cell)
                ));
            }
        }
        if self.columns.has_only_settings() {
            return Ok(());
        }
        let (column, content) =
            image.map_or(("prompt", prompt.unwrap_or_default()), |image| ("image", image));
        let fault = if is_spreadsheet_error(content) {
            "is a spreadsheet error: correct the cell"
        } else if content.starts_with('=') {
            "is a spreadsheet formula: save the values instead"
        } else if image.is_none() && (content.is_empty() || is_unfinished(content)) {
            "is a placeholder: describe the object"
        } else {
            return Ok(());
        };
        Err(format!("the {column} `{}` {fault}", shortened(content)))
    }

    fn generator_names(&self) -> Result<Vec<String>, String> {
        let mut names: Vec<String> =
            items(&self.generators).take(GENERATORS_MAX + 1).map(str::to_owned).collect();
        if names.len() > GENERATORS_MAX {
            return Err(format!("the row names more than {GENERATORS_MAX} generators"));
        }
        names.sort_by_key(|name| name.to_lowercase());
        Ok(names)
    }
}

fn items(cell: &str) -> impl Iterator<Item = &str> {
    cell.split([',', ';', '|', '\n', LINE_BREAK, '、', '，']).map(str::trim).filter(|item| !item.is_empty())
}
