//! A judge that looks at the pictures.

use serde_json::json;

use super::request::Asked;

/// Differences below this share of the greener picture's green are none.
const TIE: f64 = 0.01;

/// A judge by which of the last two pictures is greener: the other one is worse.
///
/// # Errors
/// When a request has no two pictures or asks for an answer without a schema.
pub fn greener(asked: &Asked) -> Result<String, String> {
    let [.., first, second] = asked.pictures.as_slice() else {
        return Err("there are no two pictures".to_owned());
    };
    if asked.response_format.is_none() {
        return Err("there is no schema".to_owned());
    }
    let (first, second) = (first.green(), second.green());
    #[expect(clippy::cast_precision_loss, reason = "a rough bound")]
    let tie = TIE * first.max(second) as f64;
    #[expect(clippy::cast_precision_loss, reason = "compared with a rough bound")]
    let is_tie = first.abs_diff(second) as f64 <= tie;
    let worst = if is_tie { 0 } else { 1 + u8::from(second < first) };
    Ok(json!({ "issues": format!("green {first} vs green {second}"), "worst": worst }).to_string())
}
