//! Changes an asset's fields, and remembers their earlier values (rule 2 of `docs/design/lists.md`).

use serde_json::json;
use sn17_core::TaskId;

use crate::model::asset::field::{Field, digest};
use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::asset::{Asset, MeshSettings};
use crate::model::file_name::folded;

/// Maximum number of former names by which a row still finds an asset.
const FORMER_NAMES_MAX: usize = 8;
/// Maximum number of earlier settings that an asset remembers. A list with an older value counts as an edit.
const EARLIER_VALUES_MAX: usize = 64;
/// The text of a setting of which only a hash is stored.
const UNKNOWN: &str = "unknown";

/// A value for each [`Field`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Values {
    /// `None` for an unnamed row or asset.
    pub name: Option<String>,
    /// The hash of the prompt or the image.
    pub content: String,
    pub settings: GeneratorSettings,
    pub tags: Vec<String>,
    pub mesh: MeshSettings,
}

impl Values {
    /// Equal values have equal texts. The text is empty if the field has no value.
    pub fn text(&self, field: Field) -> String {
        let MeshSettings { triangles, size, height, origin } = self.mesh;
        let GeneratorSettings { seed, options, .. } = &self.settings;
        let text = match field {
            Field::Name => self.name.clone(),
            Field::Prompt => Some(self.content.clone()),
            Field::Seed => seed.map(|seed| seed.to_string()),
            Field::Generators => Some(self.settings.generator_names().join(", ")),
            Field::Options => (!options.is_empty()).then(|| json!(options).to_string()),
            Field::Tags => Some(self.tags.join(", ")),
            Field::Triangles => triangles.map(|triangles| triangles.to_string()),
            Field::Size => {
                size.map(|mm| format!("{mm} mm")).or_else(|| height.map(|mm| format!("{mm} mm high")))
            }
            Field::Origin => json!(origin).as_str().map(str::to_owned),
        };
        text.unwrap_or_default()
    }
}

impl Asset {
    /// The hash of the prompt or image that the asset asks for, even before an [upgrade](Self::upgrade).
    pub(crate) fn content(&self) -> &str {
        let latest = self.latest().filter(|_| self.settings.is_none());
        &latest.map_or(&self.listed, |latest| &latest.fingerprint).content
    }

    pub(crate) fn asks_for_image(&self) -> bool {
        self.versions.iter().any(|own| own.fingerprint.content == self.content() && own.order.is_image)
    }

    /// The task that still has the asset's prompt or image. A version has only the start of a prompt.
    pub fn task_with_content(&self) -> Option<TaskId> {
        let mut stored = self.versions.iter().filter(|version| !version.is_forgotten());
        Some(stored.rfind(|version| version.fingerprint.content == self.content())?.task)
    }

    pub fn values(&self) -> Values {
        Values {
            name: self.is_named.then(|| self.name.clone()),
            content: self.listed.content.clone(),
            settings: self.settings.clone().unwrap_or_default(),
            tags: self.tags.clone(),
            mesh: self.mesh,
        }
    }

    /// As [`Values::text`].
    pub fn text(&self, field: Field) -> String {
        let is_unknown = self.settings.is_none() && Field::GENERATOR_SETTINGS.contains(&field);
        if is_unknown { UNKNOWN.to_owned() } else { self.values().text(field) }
    }

    pub fn request(&self, flags: &GeneratorSettings) -> Request {
        let own = self.settings.clone().unwrap_or_default();
        Request { content: self.listed.content.clone(), own, flags: flags.clone() }
    }

    /// Whether a field has had its value in `values` before.
    pub(crate) fn had(&self, field: Field, values: &Values) -> bool {
        let text = values.text(field);
        let is_remembered = self.earlier_values.contains(&(field, digest(&text)));
        match field {
            Field::Name => self.former_names.contains(&text) || self.had_name(&text),
            Field::Prompt => self.has_content(&text),
            Field::Seed | Field::Generators | Field::Options => {
                let hash = values.settings.hash();
                let mut hashed = self.versions.iter().filter(|version| version.settings.is_none());
                // The seed -1 has the hash of no seed, so a version with the current hash shows no earlier value.
                let is_current = hash == self.listed.settings;
                is_remembered || (!is_current && hashed.any(|version| version.fingerprint.settings == hash))
            }
            Field::Tags | Field::Triangles | Field::Size | Field::Origin => is_remembered,
        }
    }

    fn had_name(&self, name: &str) -> bool {
        let name = folded(name);
        folded(&self.name) != name && self.former_names.iter().any(|former| folded(former) == name)
    }

    /// Gives a field its value in `values`.
    pub(crate) fn edit(&mut self, field: Field, values: &Values) {
        let old = self.text(field);
        if old == values.text(field) {
            return;
        }
        self.edited_by.remove(&field);
        let mut settings = self.settings.clone().unwrap_or_default();
        match field {
            Field::Name => return self.rename(&values.text(field)),
            Field::Prompt => self.listed.content.clone_from(&values.content),
            Field::Seed => settings.seed = values.settings.seed,
            Field::Generators => settings.generators.clone_from(&values.settings.generators),
            Field::Options => settings.options.clone_from(&values.settings.options),
            Field::Tags => self.tags.clone_from(&values.tags),
            Field::Triangles => self.mesh.triangles = values.mesh.triangles,
            Field::Size => (self.mesh.size, self.mesh.height) = (values.mesh.size, values.mesh.height),
            Field::Origin => self.mesh.origin = values.mesh.origin,
        }
        if field.is_part_of_request() {
            self.listed.settings = settings.hash();
            self.settings = Some(settings);
        }
        // The versions record the earlier prompts. A new asset has had no values, not empty values.
        if field != Field::Prompt && !self.versions.is_empty() {
            self.remember(field, &old);
        }
    }

    /// Changes the asset's request so that a version fulfils it. An unchanged list then does not undo the choice of that version.
    pub(crate) fn follow(&mut self, number: u32) {
        self.upgrade(&GeneratorSettings::default());
        let Some(version) = self.version(number).cloned() else { return };
        let asked = self.values();
        let used = Values {
            content: version.fingerprint.content.clone(),
            settings: version.settings.clone().unwrap_or_default(),
            ..Values::default()
        };
        let is_fulfilled = |asset: &Self| version.fulfils(&asset.request(&GeneratorSettings::default()));
        if self.settings.is_some() {
            self.edit(Field::Prompt, &used);
            for field in Field::GENERATOR_SETTINGS {
                if !asked.text(field).is_empty() && !is_fulfilled(self) {
                    self.edit(field, &used);
                }
            }
        }
        if self.settings.is_none() {
            self.listed = version.fingerprint;
        }
        self.record_choice(number);
    }

    pub(super) fn remember(&mut self, field: Field, old: &str) {
        let entry = (field, digest(old));
        if self.text(field) != old && !self.earlier_values.contains(&entry) {
            self.earlier_values.push(entry);
            self.earlier_values.drain(..self.earlier_values.len().saturating_sub(EARLIER_VALUES_MAX));
        }
    }

    fn rename(&mut self, name: &str) {
        self.is_named = true;
        let former = std::mem::replace(&mut self.name, name.to_owned());
        self.former_names.retain(|known| *known != former && known != name);
        self.former_names.extend((former != name).then_some(former));
        self.former_names.drain(..self.former_names.len().saturating_sub(FORMER_NAMES_MAX));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::asset::Status;
    use crate::model::asset::tests::asset_with;

    #[test]
    fn an_asset_forgets_its_oldest_former_name() {
        let mut asset = asset_with(&[]);
        for number in 1..=FORMER_NAMES_MAX {
            asset.rename(&format!("chair {number}"));
        }
        assert!(asset.had_name("chair"));
        asset.rename("stool");
        assert!(!asset.had_name("chair") && asset.had_name("chair 1"));
    }

    #[test]
    fn an_asset_forgets_its_oldest_setting() {
        let tagged = |number: usize| Values { tags: vec![number.to_string()], ..Values::default() };
        let mut asset = asset_with(&[Status::Done]);
        for number in 1..=EARLIER_VALUES_MAX {
            asset.edit(Field::Tags, &tagged(number));
        }
        assert!(asset.had(Field::Tags, &Values::default()));
        asset.edit(Field::Tags, &tagged(0));
        assert!(!asset.had(Field::Tags, &Values::default()) && asset.had(Field::Tags, &tagged(1)));
    }
}
