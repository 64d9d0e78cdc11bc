//! How many tokens a response counts, whatever its server reports.

/// Bytes of text per token, estimated high so that an honest report is above the estimate. English has about four.
const BYTES_PER_TOKEN: usize = 5;
/// What an image costs with a frugal model, such as Gemma 3.
const IMAGE_TOKENS: u64 = 256;
/// A report may exceed the request's limit by this factor. Some providers count an image 18 times, and some let reasoning
/// exceed the limit.
const EXCESS_FACTOR_MAX: u64 = 64;

/// A low estimate of the tokens in the text and the images that were sent and received.
pub(crate) const fn estimate(text_bytes: usize, images: usize) -> u64 {
    text_bytes.div_ceil(BYTES_PER_TOKEN) as u64 + IMAGE_TOKENS * images as u64
}

/// The reported tokens, and at least the `estimate`. Without a plausible report, the model may have used all `reserved` tokens
/// for hidden reasoning.
pub(crate) fn counted(reported: Option<u64>, estimate: u64, reserved: u64) -> u64 {
    let plausible = estimate.div_ceil(2)..=reserved.saturating_mul(EXCESS_FACTOR_MAX);
    reported.filter(|tokens| plausible.contains(tokens)).unwrap_or(reserved).max(estimate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plausible_report_counts_and_never_below_the_estimate() {
        let reports = [0, 49, 50, 101, 64_000, 64_001, u64::MAX];
        let expected = [1_000, 1_000, 100, 101, 64_000, 1_000, 1_000];
        assert_eq!(reports.map(|tokens| counted(Some(tokens), 100, 1_000)), expected);
        assert_eq!([100, 5_000].map(|estimate| counted(None, estimate, 1_000)), [1_000, 5_000]);
    }
}
