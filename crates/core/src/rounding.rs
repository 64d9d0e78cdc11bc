//! Arithmetic on whole numbers with real factors.

/// Multiplies a duration or a count, and rounds the product.
#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the values are small, and the cast saturates"
)]
pub fn scale(value: u64, factor: f64) -> u64 {
    libm::round(value as f64 * factor) as u64
}
