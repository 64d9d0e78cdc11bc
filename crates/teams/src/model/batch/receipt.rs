//! What a client remembers about each row that it has submitted. Only the server reads a receipt.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sn17_core::impl_string_conversions;

use crate::model::asset::field::{Digests, NotFromPlan};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Receipt {
    /// The key of the row's asset within its batch.
    pub asset: u64,
    /// The number of the last version that the client has ordered or borrowed for the row, or 0.
    pub ordered: u32,
    /// The cells as the client last submitted them.
    pub cells: Digests,
}

impl fmt::Display for Receipt {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}-{}-{}", self.asset, self.ordered, self.cells)
    }
}

impl FromStr for Receipt {
    type Err = NotFromPlan;

    fn from_str(text: &str) -> Result<Self, NotFromPlan> {
        let (asset, rest) = text.split_once('-').ok_or(NotFromPlan)?;
        let (ordered, cells) = rest.split_once('-').ok_or(NotFromPlan)?;
        Ok(Self {
            asset: u64::from_str_radix(asset, 16).map_err(|_| NotFromPlan)?,
            ordered: ordered.parse().map_err(|_| NotFromPlan)?,
            cells: cells.parse()?,
        })
    }
}

impl_string_conversions!(Receipt);

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::model::asset::field::Field;

    #[test]
    fn the_text_of_a_stored_receipt_keeps_its_meaning() {
        let receipt: Receipt = "00000000000000ff-2-Pbe3cdc6bZ00000007".parse().unwrap();
        assert_eq!((receipt.asset, receipt.ordered), (255, 2));
        assert_eq!(receipt.cells.0, [(Field::Prompt, 0xbe3c_dc6b), (Field::Size, 7)].into());
    }

    proptest! {
        #[test]
        fn any_text_is_rejected_or_survives_a_round_trip(text in "[0-9af]{0,17}-[0-9]{0,11}-([NPZé][0-9aé+]{7,9}){0,3}") {
            if let Ok(receipt) = text.parse::<Receipt>() {
                prop_assert_eq!(receipt.to_string().parse::<Receipt>().unwrap(), receipt);
            }
        }
    }
}
