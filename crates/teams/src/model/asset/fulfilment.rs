//! Which versions fulfil a request (rule 3 of `docs/design/lists.md`).

use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::asset::{Asset, Status, Version};

impl Version {
    pub(crate) fn fulfils(&self, request: &Request) -> bool {
        self.was_asked_for(request) || self.was_made_for(request)
    }

    /// Whether the task was asked for a request, and for nothing beyond that request.
    pub(crate) fn is_exactly(&self, request: &Request) -> bool {
        let asks_for_no_more = match &self.settings {
            Some(used) => used.are_fulfilled_by(&request.settings()),
            None => self.fingerprint.settings == request.own.hash(),
        };
        asks_for_no_more && self.was_asked_for(request)
    }

    fn was_asked_for(&self, request: &Request) -> bool {
        let asked = request.settings();
        let has_settings = if let Some(used) = &self.settings {
            asked.are_fulfilled_by(used)
        } else {
            // Without `settings`, the flags' seed and options are unknown. They count as equal, so that nothing is paid again.
            let own = request.own.hash();
            let used = GeneratorSettings { generators: self.order.generators.clone(), ..asked.clone() };
            let fulfils_row = own.is_empty() || own == self.fingerprint.settings;
            let fulfils_flags = !request.own.generators.is_empty() || asked.are_fulfilled_by(&used);
            fulfils_row && fulfils_flags
        };
        self.fingerprint.content == request.content && has_settings
    }

    /// Whether the request's generators have made the object, whichever generators the task was asked for.
    fn was_made_for(&self, request: &Request) -> bool {
        let asked = request.settings();
        // An object in the trash can be restored, and so is not bought again either.
        let has_object = matches!(self.status, Status::Done | Status::Deleted) && self.result.is_some();
        let is_named_by_address = asked.generators == self.hotkey.as_slice();
        let is_made = has_object && (asked.names_makers(&self.makers) || is_named_by_address);
        let was_chosen = !self.chosen_for.is_empty() && asked.names_exactly(&self.chosen_for);
        (is_made || was_chosen) && self.was_asked_for(&request.without_generators())
    }
}

impl Asset {
    /// The asset's own generators, if a version fulfils them only because they have made its object.
    pub(crate) fn unasked_generators(&self, version: &Version) -> Option<Vec<String>> {
        let request = self.request(&GeneratorSettings::default());
        (!version.was_asked_for(&request) && version.was_made_for(&request)).then_some(request.own.generators)
    }

    /// Keeps a chosen version valid for the asset's own generators, whichever result people vote for later.
    pub(crate) fn record_choice(&mut self, number: u32) {
        let Some(place) = self.versions.iter().position(|version| version.number == number) else { return };
        if let Some(generators) = self.unasked_generators(&self.versions[place]) {
            self.versions[place].chosen_for = generators;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::asset::tests::asset_with;

    fn names(generators: &[&str]) -> Vec<String> {
        generators.iter().copied().map(str::to_owned).collect()
    }

    /// An asset whose task any generator could take.
    fn made_by(makers: &[&str]) -> Asset {
        let mut asset = asset_with(&[Status::Done]);
        asset.listed = asset.versions[0].fingerprint.clone();
        (asset.versions[0].result, asset.versions[0].makers) = (Some(1), names(makers));
        asset
    }

    fn fulfils_flag(asset: &Asset, generators: &[&str]) -> bool {
        let flags = GeneratorSettings { generators: names(generators), ..GeneratorSettings::default() };
        asset.versions[0].fulfils(&asset.request(&flags))
    }

    #[test]
    fn an_object_fulfils_the_generators_that_have_made_it() {
        let mut asset = made_by(&["Alpha", "beta", "gamma"]);
        assert!(fulfils_flag(&asset, &["alpha"]) && fulfils_flag(&asset, &["beta", "alpha"]));
        for others in [&["beta"][..], &["beta", "gamma"], &["alpha", "delta"]] {
            assert!(!fulfils_flag(&asset, others), "{others:?}");
        }
        asset.versions[0].status = Status::Open;
        assert!(!fulfils_flag(&asset, &["alpha"]));
    }

    #[test]
    fn the_right_generator_does_not_make_up_for_another_seed() {
        let asset = made_by(&["alpha"]);
        let flags = GeneratorSettings {
            seed: Some(7),
            generators: names(&["alpha"]),
            ..GeneratorSettings::default()
        };
        assert!(!asset.versions[0].fulfils(&asset.request(&flags)));
    }

    #[test]
    fn a_vote_does_not_invalidate_a_version_that_a_cell_has_chosen() {
        let mut asset = made_by(&["alpha", "beta"]);
        asset.settings =
            Some(GeneratorSettings { generators: names(&["alpha"]), ..GeneratorSettings::default() });
        asset.record_choice(1);
        asset.versions[0].makers.reverse();
        assert!(fulfils_flag(&asset, &[]));
    }
}
