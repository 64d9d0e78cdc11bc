//! Rule 2: a row is a patch. An absent cell changes nothing, and an outdated cell is a conflict that keeps the newer value.

use serde::{Deserialize, Serialize};

use crate::model::asset::Asset;
use crate::model::asset::field::{Digest, Digests, Field};
use crate::model::batch::row::ValidRow;

/// A cell that differs from its asset.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = RowChange))]
pub struct Change {
    pub field: Field,
    /// The asset's value, as a text for people. Empty if the asset has no value.
    pub from: String,
    /// The row's value. Empty if the row clears the field.
    pub to: String,
    /// Whether the asset keeps its value, because the row's value is outdated.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub conflict: bool,
}

/// Which fields a row may set back to an earlier value.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reverts<'a> {
    None,
    All,
    /// The fields that still have these values, which the client has submitted or seen in a plan.
    Of(&'a Digests),
    /// For a client without receipts: the fields that this account has edited last.
    ByAccount(Digest),
}

impl Reverts<'_> {
    fn allows(self, asset: &Asset, field: Field, current: &str) -> bool {
        match self {
            Self::None => false,
            Self::All => true,
            Self::Of(values) => values.has(field, current),
            Self::ByAccount(account) => asset.edited_by.get(&field) == Some(&account),
        }
    }
}

/// Applies a row to its asset. Returns the edits, and the conflicts that were not applied.
pub(crate) fn apply(asset: &mut Asset, row: &ValidRow, reverts: Reverts<'_>) -> Vec<Change> {
    asset.upgrade(&row.values.settings);
    // Writing -1 for a random seed changes no request.
    let listed = &row.values.settings;
    if listed.seed.is_some()
        && let Some(own) = asset.settings.as_mut().filter(|own| own.chosen_seed() == listed.chosen_seed())
    {
        own.seed = listed.seed;
    }
    let mut changes = Vec::new();
    for field in row.fields() {
        let (from, to) = (asset.text(field), row.values.text(field));
        if from != to {
            let conflict = asset.had(field, &row.values) && !reverts.allows(asset, field, &from);
            changes.push(Change { field, from, to, conflict });
        }
    }
    // The row's author has not seen the request that a partial merge would pay for.
    let holds_request = changes.iter().any(|change| change.conflict && change.field.is_part_of_request());
    for change in &mut changes {
        change.conflict |= holds_request && change.field.is_part_of_request();
        if change.conflict {
            continue;
        }
        asset.edit(change.field, &row.values);
        // One key may run several copies of a list, which is no reason to pay or to replace an object.
        if let Reverts::ByAccount(account) = reverts
            && !change.field.is_part_of_request()
            && !asset.versions.is_empty()
        {
            asset.edited_by.insert(change.field, account);
        }
    }
    changes
}

/// A change of the request, if there is any. Either all such changes are conflicts, or none is.
pub(crate) fn of_request(changes: &[Change]) -> Option<&Change> {
    changes.iter().find(|change| change.field.is_part_of_request())
}

pub(crate) fn edits(changes: &[Change], field: Field) -> bool {
    changes.iter().any(|change| change.field == field && !change.conflict)
}

impl Change {
    /// Such as `size 2000 mm high → 200 mm high`.
    pub fn describe(&self) -> String {
        let [from, to] = [&self.from, &self.to].map(|text| if text.is_empty() { "none" } else { text });
        let field = self.field.name();
        if self.conflict {
            format!("{field} stays {from}, not {to}")
        } else {
            format!("{field} {from} → {to}")
        }
    }
}
