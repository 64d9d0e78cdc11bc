//! Completes the assets that releases up to 0.8.0 have stored.

use std::collections::BTreeMap;

use sn17_core::TaskId;
use sn17_wire::v1::GeneratorList;

use crate::model::asset::editing::Values;
use crate::model::asset::field::Field;
use crate::model::asset::request::GeneratorSettings;
use crate::model::asset::{Asset, Status, Version};

impl Version {
    /// Whether a release up to 0.8.0 has copied the task's result.
    pub(crate) const fn lacks_makers(&self) -> bool {
        self.result.is_some() && self.makers.is_empty()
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

    /// Names the best result's generator in the versions of earlier releases, so that a plan need not read their tasks.
    pub fn complete_makers(&mut self, generators: &GeneratorList) {
        for version in self.versions.iter_mut().filter(|version| version.lacks_makers()) {
            let maker =
                generators.generators.iter().find(|known| version.hotkey.as_ref() == Some(&known.hotkey));
            version.makers.extend(maker.map(|maker| maker.name.clone()));
        }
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
}
