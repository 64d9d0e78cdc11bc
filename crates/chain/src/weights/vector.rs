//! Weights in the chain's format.

/// Weights in the chain's format, relative to the greatest one, which is 65535.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Weights {
    /// The uids with a weight, in the order given.
    pub uids: Vec<u16>,
    /// The weight of each uid.
    pub values: Vec<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the weight of uid {uid} is negative or not a number")]
pub struct WeightsError {
    /// The uid with the invalid weight.
    pub uid: u16,
}

impl Weights {
    /// Scales weights as the Python SDK's `convert_weights_and_uids_for_emit` does: divided by the greatest, times
    /// 65535, rounded half to even. Weights that round to 0 are left out. If all are 0, the result is empty.
    ///
    /// # Errors
    /// If a weight is negative, infinite or NaN.
    pub fn relative(weights: &[(u16, f64)]) -> Result<Self, WeightsError> {
        if let Some((uid, _)) = weights.iter().find(|(_, weight)| !weight.is_finite() || *weight < 0.0) {
            return Err(WeightsError { uid: *uid });
        }
        let greatest = weights.iter().map(|(_, weight)| *weight).fold(0.0, f64::max);
        let mut relative = Self::default();
        if greatest <= 0.0 {
            return Ok(relative);
        }
        for (uid, weight) in weights {
            let value = (weight / greatest * f64::from(u16::MAX)).round_ties_even();
            #[expect(
                clippy::cast_possible_truncation,
                clippy::cast_sign_loss,
                reason = "it is in 0 to 65535"
            )]
            let value = value as u16;
            if value > 0 {
                relative.uids.push(*uid);
                relative.values.push(value);
            }
        }
        Ok(relative)
    }

    /// Whether the only weight is the setter's on itself, which the chain lets every neuron set.
    pub(crate) fn is_of_self(&self, uid: u16) -> bool {
        self.uids == [uid]
    }
}
