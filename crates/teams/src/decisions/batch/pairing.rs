//! Finds the asset that each row of a list means, and gives each row its file name.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use sn17_core::policy::TaskRules;
use sn17_core::state::KeyHash;

use crate::model::asset::Asset;
use crate::model::asset::field::{Digest, Field, digest};
use crate::model::asset::request::GeneratorSettings;
use crate::model::batch::Batch;
use crate::model::batch::api::{ListRow, PlanRequest};
use crate::model::batch::patch::Reverts;
use crate::model::batch::receipt::Receipt;
use crate::model::batch::row::{ValidRow, flags_of, title_of, validate};
use crate::model::file_name::{folded, numbered};
use crate::model::id::AssetId;

/// A list as a client has sent it.
#[derive(Debug)]
pub struct List<'a> {
    pub request: &'a PlanRequest,
    pub rows: Vec<&'a ValidRow>,
    pub flags: GeneratorSettings,
    pub account: KeyHash,
    /// The rows that claim their assets, but are not planned.
    omitted: Vec<ValidRow>,
    /// The folded titles of the rows that are invalid, and so can claim an asset only by its name.
    invalid: Vec<String>,
    has_only_settings: bool,
}

impl<'a> List<'a> {
    /// `rows` are the request's valid rows, and `invalid` are its other rows.
    pub fn new(
        request: &'a PlanRequest,
        rows: Vec<&'a ValidRow>,
        mut invalid: Vec<&'a ListRow>,
        account: KeyHash,
        rules: &TaskRules,
    ) -> Self {
        let mut omitted = Vec::new();
        for row in &request.omitted {
            match validate(row, &request.defaults, rules) {
                Ok(valid) if row.has_content() => omitted.push(valid),
                Ok(_) | Err(_) => invalid.push(row),
            }
        }
        let invalid = invalid.into_iter().map(|row| folded(&title_of(row))).collect();
        let has_only_settings = !request.rows.iter().any(ListRow::has_content);
        Self {
            request,
            rows,
            flags: flags_of(&request.defaults),
            account,
            omitted,
            invalid,
            has_only_settings,
        }
    }

    /// Whether no row has a prompt or an image, so that the list can only change existing assets.
    pub const fn has_only_settings(&self) -> bool {
        self.has_only_settings
    }
}

/// A list beside one batch.
#[derive(Debug)]
pub struct Comparison<'a> {
    pub list: &'a List<'a>,
    pub batch: &'a Batch,
    pub assets: &'a [Asset],
    /// The receipts of the list's last run with their places, by the asset's key. Empty if that run used another batch.
    receipts: BTreeMap<u64, (usize, &'a Receipt)>,
    is_namesake: bool,
    /// Each row's asset. `None` for a row that gets a new asset.
    pub paired: Vec<Option<&'a Asset>>,
    /// The list's rows, with the prompts and images that they keep of their assets.
    pub rows: Vec<Cow<'a, ValidRow>>,
    /// The assets of the omitted and the invalid rows.
    pub omitted: BTreeSet<AssetId>,
    /// The folded names of those assets.
    omitted_names: BTreeSet<String>,
}

/// The ways in which a row finds its asset, from the most to the least certain.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    /// Pairs rows of one name with their assets, even after one of those assets was corrected elsewhere.
    AsLastSubmitted,
    /// Tells apart rows that differ only in their generator settings.
    NameAndSettings,
    NameAndContent,
    /// The row is from a copy of the list that is older than a rename.
    FormerNameAndContent,
    Name,
    /// Only a row that the list has just dropped can have been renamed. Any other absent row changes nothing.
    Renamed,
    FormerName,
}

const PASSES: [Pass; 7] = [
    Pass::AsLastSubmitted,
    Pass::NameAndSettings,
    Pass::NameAndContent,
    Pass::FormerNameAndContent,
    Pass::Name,
    Pass::Renamed,
    Pass::FormerName,
];

/// The assets of a batch by what a [`Pass`] looks up, in the order in which rows claim them.
#[derive(Default)]
struct Index<'a> {
    /// By the last submitted prompt and name.
    by_receipt: BTreeMap<(Digest, Option<Digest>), VecDeque<&'a Asset>>,
    by_name: BTreeMap<String, VecDeque<&'a Asset>>,
    by_former_name: BTreeMap<String, VecDeque<&'a Asset>>,
    by_content: BTreeMap<&'a str, VecDeque<&'a Asset>>,
}

impl<'a> Comparison<'a> {
    pub fn new(list: &'a List<'a>, batch: &'a Batch, assets: &'a [Asset]) -> Self {
        let request = list.request;
        let own = request.receipts.iter().filter(|_| request.previous_batch == Some(batch.id));
        let receipts = own.enumerate().map(|(place, receipt)| (receipt.asset, (place, receipt))).collect();
        let is_namesake = is_same_list_name(&batch.name, &request.name) && !is_other_sheet(batch, request);
        let mut comparison = Self {
            list,
            batch,
            assets,
            receipts,
            is_namesake,
            paired: Vec::new(),
            rows: Vec::new(),
            omitted: BTreeSet::new(),
            omitted_names: BTreeSet::new(),
        };
        comparison.pair();
        let pairs = list.rows.iter().zip(&comparison.paired);
        comparison.rows = pairs.map(|(row, asset)| completed(row, *asset, request.keeps_images)).collect();
        let omitted = assets.iter().filter(|asset| comparison.omitted.contains(&asset.id));
        comparison.omitted_names = omitted.map(|asset| folded(&asset.name)).collect();
        comparison
    }

    /// Whether the batch has the list's file name, and is not the batch of another sheet.
    pub const fn is_namesake(&self) -> bool {
        self.is_namesake
    }

    pub(super) fn receipt(&self, asset: &Asset) -> Option<&'a Receipt> {
        self.receipts.get(&asset.id.key).map(|(_, receipt)| *receipt)
    }

    pub(super) fn reverts(&self, asset: &Asset) -> Reverts<'a> {
        if !self.list.request.binding {
            return Reverts::ByAccount(digest(self.list.account.0));
        }
        self.receipt(asset).map_or(Reverts::None, |receipt| Reverts::Of(&receipt.cells))
    }

    /// Whether an asset was a row of this list, so that its absence means something.
    pub(super) fn was_listed(&self, asset: &Asset) -> bool {
        let is_from_namesake = self.is_namesake && !asset.is_addition;
        let is_own = self.receipt(asset).is_some() || is_from_namesake;
        (is_own || !self.list.request.binding) && !self.omits(asset)
    }

    /// Whether an asset's row may be in the list although the plan lacks the row.
    pub(super) fn omits(&self, asset: &Asset) -> bool {
        self.list.request.partial || self.list.has_only_settings || self.omitted.contains(&asset.id)
    }

    /// Whether an omitted or invalid row has claimed an asset with this name.
    pub(super) fn omits_name(&self, name: &str) -> bool {
        self.omitted_names.contains(&folded(name))
    }

    /// Rows that nothing else tells apart keep their order.
    fn pair(&mut self) {
        let list = self.list;
        let rows = Vec::from_iter(list.rows.iter().copied().chain(&list.omitted));
        let mut index = self.index();
        let mut claimed = BTreeSet::new();
        let mut paired = vec![None; rows.len()];
        for pass in PASSES {
            for (row, paired) in rows.iter().zip(&mut paired).filter(|(_, paired)| paired.is_none()) {
                *paired =
                    claim(index.candidates(row, pass), &mut claimed, |asset| self.fits(asset, row, pass));
            }
            for title in list.invalid.iter().filter(|_| pass == Pass::Name) {
                let asset = claim(index.by_name.get_mut(title), &mut claimed, |_| true)
                    .or_else(|| claim(index.by_former_name.get_mut(title), &mut claimed, |_| true));
                self.omitted.extend(asset.map(|asset| asset.id));
            }
        }
        self.omitted.extend(paired.drain(list.rows.len()..).flatten().map(|asset| asset.id));
        self.paired = paired;
    }

    fn index(&self) -> Index<'a> {
        let mut in_order: Vec<&Asset> = self.assets.iter().collect();
        let last_place =
            |asset: &Asset| self.receipts.get(&asset.id.key).map_or(usize::MAX, |(place, _)| *place);
        in_order.sort_by_key(|asset| (last_place(asset), asset.is_removed, asset.position, &asset.file));
        let mut index = Index::default();
        for asset in in_order {
            if let Some(cells) = self.receipt(asset).map(|receipt| &receipt.cells.0)
                && let Some(content) = cells.get(&Field::Prompt)
            {
                index
                    .by_receipt
                    .entry((*content, cells.get(&Field::Name).copied()))
                    .or_default()
                    .push_back(asset);
            }
            index.by_name.entry(folded(&asset.name)).or_default().push_back(asset);
            for former in &asset.former_names {
                index.by_former_name.entry(folded(former)).or_default().push_back(asset);
            }
            for content in
                BTreeSet::from_iter(asset.versions.iter().map(|own| own.fingerprint.content.as_str()))
            {
                index.by_content.entry(content).or_default().push_back(asset);
            }
        }
        index
    }

    fn fits(&self, asset: &Asset, row: &ValidRow, pass: Pass) -> bool {
        match pass {
            Pass::AsLastSubmitted => self.receipt(asset).is_some_and(|last| asks_for_the_same(row, last)),
            Pass::NameAndSettings => {
                asset.versions.iter().any(|version| version.fingerprint == row.fingerprint)
            }
            Pass::NameAndContent | Pass::FormerNameAndContent => asset.has_content(&row.values.content),
            Pass::Renamed => row.values.name.is_none() || self.was_listed(asset),
            Pass::Name | Pass::FormerName => !row.has_shortened_title(),
        }
    }
}

impl<'a> Index<'a> {
    fn candidates(&mut self, row: &ValidRow, pass: Pass) -> Option<&mut VecDeque<&'a Asset>> {
        match pass {
            Pass::AsLastSubmitted => {
                self.by_receipt.get_mut(&(digest(&row.values.content), row.values.name.as_ref().map(digest)))
            }
            Pass::NameAndSettings if row.fingerprint.settings.is_empty() => None,
            Pass::NameAndSettings | Pass::NameAndContent | Pass::Name => {
                self.by_name.get_mut(&folded(&row.title))
            }
            Pass::FormerNameAndContent | Pass::FormerName => self.by_former_name.get_mut(&folded(&row.title)),
            Pass::Renamed => self.by_content.get_mut(row.values.content.as_str()),
        }
    }
}

fn completed<'a>(row: &'a ValidRow, asset: Option<&Asset>, keeps_images: bool) -> Cow<'a, ValidRow> {
    let Some(mut completed) = asset.and_then(|asset| row.with_content_of(asset, keeps_images)) else {
        return Cow::Borrowed(row);
    };
    // A new height or tag is no reason to pay for a failed row.
    completed.row.keep_failure |= !row.fields().any(Field::is_part_of_request);
    Cow::Owned(completed)
}

/// The first candidate that fits, and that no other row has claimed.
fn claim<'a>(
    candidates: Option<&mut VecDeque<&'a Asset>>,
    claimed: &mut BTreeSet<AssetId>,
    fits: impl Fn(&Asset) -> bool,
) -> Option<&'a Asset> {
    let candidates = candidates?;
    // Thousands of rows may share a prompt, and must not each skip the assets of all earlier rows.
    while candidates.pop_front_if(|asset| claimed.contains(&asset.id)).is_some() {}
    let asset = candidates.iter().copied().find(|asset| !claimed.contains(&asset.id) && fits(asset))?;
    claimed.insert(asset.id);
    Some(asset)
}

fn asks_for_the_same(row: &ValidRow, last: &Receipt) -> bool {
    let is_same = |field| {
        let text = row.values.text(field);
        let is_still_unset = text.is_empty() && !last.cells.0.contains_key(&field);
        last.cells.has(field, &text) || is_still_unset
    };
    row.fields().filter(|field| field.is_part_of_request()).all(is_same)
}

/// A stored batch that names no sheet belongs to any sheet until one has continued the batch.
pub(super) fn is_other_sheet(batch: &Batch, request: &PlanRequest) -> bool {
    let is_own = request.sheet.as_ref().is_some_and(|sheet| batch.sheets.contains(sheet));
    !is_own && batch.sheets.iter().any(|sheet| request.other_sheets.contains(sheet))
}

/// Whether two lists have the same name, apart from what browsers and file managers add to a copy.
pub fn is_same_list_name(one: &str, other: &str) -> bool {
    plain_list_name(one) == plain_list_name(other)
}

pub fn plain_list_name(name: &str) -> String {
    let name = folded(name);
    let numbered = name.strip_suffix(')').and_then(|name| name.rsplit_once('('));
    let plain = numbered.filter(|(_, number)| number.parse::<u16>().is_ok()).map_or(&*name, |(name, _)| name);
    plain.trim_end().trim_end_matches(" copy").trim_end_matches(" -").to_owned()
}

/// Each row's file name. `kept` has the file names that stay, because their rows are not renamed.
pub(super) fn assign_files(
    rows: &[&ValidRow],
    mut kept: Vec<Option<String>>,
    assets: &[Asset],
) -> Vec<String> {
    let mut taken: BTreeSet<String> = assets.iter().map(|asset| folded(&asset.file)).collect();
    // A second "rock" must not take the name of a later row "rock-2", so the names without a number are given out first.
    for (row, file) in rows.iter().zip(&mut kept).filter(|(_, file)| file.is_none()) {
        *file = taken.insert(folded(&row.stem)).then(|| row.stem.clone());
    }
    let mut suffixes = BTreeMap::new();
    for (row, file) in rows.iter().zip(&mut kept).filter(|(_, file)| file.is_none()) {
        let candidates = suffixes.entry(&row.stem).or_insert_with(|| numbered(&row.stem));
        *file = candidates.find(|candidate| taken.insert(folded(candidate)));
    }
    kept.into_iter().flatten().collect()
}
