//! Changes an asset's fields, and remembers their earlier values (rule 2 of ADR 62).

use std::collections::BTreeMap;

use serde_json::json;
use sn17_core::TaskId;

use crate::model::asset::field::{Field, digest};
use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::asset::{Asset, MeshSettings, Status};
use crate::model::file_name::folded;

/// Maximum number of former names by which a row still finds an asset.
const FORMER_NAMES_MAX: usize = 8;
/// Maximum number of earlier settings that an asset remembers. A list with an older value counts as an edit.
const EARLIER_VALUES_MAX: usize = 64;
/// The text of a setting for which release 0.7.0 has stored only a hash.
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
    /// Completes an asset of release 0.7.0, which stored only a hash of a row's generator settings. `listed` are a row's
    /// settings, which the asset takes if they have that hash.
    pub(crate) fn upgrade(&mut self, listed: &GeneratorSettings) {
        if let Some(mesh) = self.listed_mesh.take() {
            let earlier = Values { mesh, ..Values::default() };
            for field in Field::MESH {
                self.remember(field, &earlier.text(field));
            }
        }
        if self.settings.is_none() {
            self.listed = self.latest().map_or(&self.listed, |latest| &latest.fingerprint).clone();
            let candidates = [GeneratorSettings::default(), listed.clone()];
            self.settings = candidates.into_iter().find(|settings| settings.hash() == self.listed.settings);
        }
    }

    /// The first task with the generator settings of which release 0.7.0 has stored only a hash. A redo has another seed.
    pub fn task_with_unknown_settings(&self) -> Option<TaskId> {
        let hash = &self.latest().filter(|_| self.settings.is_none())?.fingerprint.settings;
        let same = self.versions.iter().filter(|own| !hash.is_empty() && own.fingerprint.settings == *hash);
        Some(same.min_by_key(|version| (version.status == Status::Deleted, version.number))?.task)
    }

    /// Upgrades the asset with the settings of [`Self::task_with_unknown_settings`], each of which may be from the row or from a flag.
    pub fn upgrade_from_task(&mut self, used: &GeneratorSettings) {
        for seed in [None, used.seed] {
            for generators in [&Vec::new(), &used.generators] {
                for options in [&BTreeMap::new(), &used.options] {
                    self.upgrade(&GeneratorSettings {
                        seed,
                        generators: generators.clone(),
                        options: options.clone(),
                    });
                }
            }
        }
    }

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
                let mut released = self.versions.iter().filter(|version| version.settings.is_none());
                // The seed -1 has the hash of no seed, so a version with the current hash shows no earlier value.
                let is_current = hash == self.listed.settings;
                is_remembered || (!is_current && released.any(|version| version.fingerprint.settings == hash))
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

    fn remember(&mut self, field: Field, old: &str) {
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
    use crate::model::asset::tests::asset_with;

    /// An asset as release 0.7.0 has stored it for a row with these settings.
    fn released_asset(own: &GeneratorSettings) -> Asset {
        let mut asset = asset_with(&[Status::Done]);
        (asset.settings, asset.versions[0].settings) = (None, None);
        asset.versions[0].fingerprint.settings = own.hash();
        asset
    }

    #[test]
    fn a_released_asset_takes_from_its_task_only_the_settings_of_its_row() {
        let own = GeneratorSettings { seed: Some(5), ..GeneratorSettings::default() };
        let mut asset = released_asset(&own);
        assert_eq!(asset.task_with_unknown_settings(), Some(asset.versions[0].task));
        asset.upgrade_from_task(&GeneratorSettings { generators: vec!["alpha".into()], ..own.clone() });
        assert_eq!(asset.settings, Some(own));
    }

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
