//! The prices that a preset declares for its paid steps, and how they combine with the operator's price per call.

use serde::{Deserialize, Serialize};
use sn17_core::scoring::PromptKind;
use sn17_wire::v1::Cost;

use crate::model::cost;
use crate::model::spending::{MicroUsd, TASK_CALLS_MAX};

const STEPS_MAX: usize = 8;

/// A miner's paid calls for one task, in the order in which the miner sends them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ListPrices {
    pub text: Vec<CallPrice>,
    pub image: Vec<CallPrice>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallPrice {
    pub micro_usd: Option<MicroUsd>,
    /// Whether the call only draws the image for a text prompt. The operator's price is meant for the object.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub draws_image: bool,
}

impl CallPrice {
    fn listed(self) -> Option<MicroUsd> {
        MicroUsd::price(self.micro_usd?.usd()).ok()
    }
}

impl ListPrices {
    /// Whether no call has a price.
    pub fn is_empty(&self) -> bool {
        self.text.iter().chain(&self.image).all(|call| call.micro_usd.is_none())
    }

    /// The price of a task's call with this number, which starts at 1. Miners report only the number of their calls, so any
    /// further call counts as a retry of the last step.
    pub fn of_call(
        &self,
        kind: PromptKind,
        number: u32,
        operator_price: Option<MicroUsd>,
    ) -> Option<MicroUsd> {
        let calls = if kind == PromptKind::Text { &self.text } else { &self.image };
        let call = calls.iter().take(number as usize).next_back().copied().unwrap_or_default();
        if !call.draws_image || kind == PromptKind::Image {
            return operator_price.or(call.listed());
        }
        // The image's price alone would look like the task's cost. No miner can charge more than the operator's price.
        let of_object = operator_price.or(calls.last()?.listed())?;
        let cheaper = call.listed().filter(|listed| listed.usd() < of_object.usd());
        cheaper.or(operator_price).or(call.listed())
    }

    /// Without the calls beyond any preset's steps, which a miner's status must not store.
    #[must_use]
    pub fn bounded(&self) -> Self {
        let first = |calls: &[CallPrice]| calls.iter().copied().take(STEPS_MAX).collect();
        Self { text: first(&self.text), image: first(&self.image) }
    }

    /// The cost of a task that takes this many calls.
    pub fn of_task(&self, kind: PromptKind, calls: u32, operator_price: Option<MicroUsd>) -> Cost {
        let prices = (1..=calls.min(TASK_CALLS_MAX)).map(|number| self.of_call(kind, number, operator_price));
        cost::sum(prices.map(|price| cost::new(1, price.map(MicroUsd::usd))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn price(usd: f64) -> Option<MicroUsd> {
        MicroUsd::price(usd).ok()
    }

    fn with_object_at(micro_usd: Option<MicroUsd>) -> ListPrices {
        let object = CallPrice { micro_usd, draws_image: false };
        ListPrices {
            text: vec![CallPrice { micro_usd: price(0.003), draws_image: true }, object],
            image: vec![object],
        }
    }

    #[test]
    fn the_operators_price_replaces_the_objects_list_price_but_not_the_images() {
        let prices = with_object_at(price(0.02));
        let usd = |kind, calls, operator_price| prices.of_task(kind, calls, operator_price).usd;
        assert_eq!(usd(PromptKind::Text, 2, None), Some(0.023));
        assert_eq!(usd(PromptKind::Text, 2, price(0.375)), Some(0.378));
        assert_eq!(usd(PromptKind::Image, 1, price(0.375)), Some(0.375));
        assert_eq!(usd(PromptKind::Text, 4, None), Some(0.063), "a retry buys only the object again");
    }

    #[test]
    fn a_status_stores_at_most_eight_calls() {
        let of_length = |calls| ListPrices { text: vec![CallPrice::default(); calls], image: Vec::new() };
        assert_eq!(of_length(STEPS_MAX).bounded(), of_length(8));
        assert_eq!(of_length(STEPS_MAX + 1).bounded(), of_length(8));
    }

    #[test]
    fn the_image_has_no_price_unless_the_object_has_one() {
        let cost = with_object_at(None).of_task(PromptKind::Text, 2, None);
        assert_eq!(cost::describe(cost), "2 paid calls");
        assert_eq!(with_object_at(price(0.02)).of_task(PromptKind::Text, 2, price(0.0)).usd, Some(0.0));
        assert_eq!(ListPrices::default().of_task(PromptKind::Text, 2, price(0.4)).usd, Some(0.8));
    }
}
