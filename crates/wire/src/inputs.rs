//! A task's further views and generator options. `sn17_teams::model::miner::capabilities` decides which generators support them.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// In the response to a pull: the task's [`TaskInputs`] as JSON. Absent if the task has none.
pub const INPUTS_HEADER: &str = "x-sn17-inputs";
/// The route from which the assigned miner downloads a view.
pub const PULL_VIEW_PATH: &str = "/PullView";
/// The id of the task that a request for a view or with a generated image is about.
pub const TASK_ID_HEADER: &str = "x-sn17-task-id";
/// The name of the requested view.
pub const VIEW_HEADER: &str = "x-sn17-view";

/// The maximum number of options of a task.
pub const OPTIONS_MAX: usize = 16;
/// The maximum length of an option's name, and of a string value.
pub const OPTION_BYTES_MAX: usize = 40;
/// Every integer up to this size is exact as a floating-point number.
const EXACT_INTEGER_MAX: f64 = 9e15;

/// The side from which an image shows the object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum View {
    /// The image prompt.
    Front,
    /// From the left.
    Left,
    /// From behind.
    Back,
    /// From the right.
    Right,
}

impl View {
    /// All views.
    pub const ALL: [Self; 4] = [Self::Front, Self::Left, Self::Back, Self::Right];
    /// The front is the task's ordinary image prompt, so only these views are stored separately.
    pub const EXTRA: [Self; 3] = [Self::Left, Self::Back, Self::Right];

    /// The name in requests and responses.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Front => "front",
            Self::Left => "left",
            Self::Back => "back",
            Self::Right => "right",
        }
    }

    /// The inverse of [`Self::name`].
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|view| view.name() == name)
    }
}

impl fmt::Display for View {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// The values of generator options, by name.
pub type OptionValues = BTreeMap<String, Value>;

/// What a generator gets in addition to the prompt and the seed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TaskInputs {
    /// A hash of each view other than the front.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub views: BTreeMap<View, String>,
    /// The generator options.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub options: OptionValues,
}

impl TaskInputs {
    /// Hashes the images of the views.
    pub fn new(views: &BTreeMap<View, impl AsRef<[u8]>>, options: OptionValues) -> Self {
        let hashed = views.iter().map(|(view, image)| (*view, hash_of(image.as_ref())));
        Self { views: hashed.collect(), options }
    }

    /// Whether there is no view and no option.
    pub fn is_empty(&self) -> bool {
        self.views.is_empty() && self.options.is_empty()
    }

    /// The first request field that is set.
    pub fn field(&self) -> Option<&'static str> {
        let fields = [("views", !self.views.is_empty()), ("options", !self.options.is_empty())];
        fields.into_iter().find_map(|(field, is_set)| is_set.then_some(field))
    }

    /// The value of [`INPUTS_HEADER`], which is ASCII.
    pub fn to_header(&self) -> Option<String> {
        (!self.is_empty()).then(|| ascii_json(self))
    }
}

/// JSON for a header's value, with every other character than ASCII escaped.
pub fn ascii_json(value: &impl Serialize) -> String {
    let json = serde_json::to_string(value).expect("the maps in a header have text keys");
    let mut ascii = String::with_capacity(json.len());
    for unit in json.encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => ascii.push(byte.into()),
            // Writing to a string cannot fail.
            Ok(_) | Err(_) => drop(write!(ascii, "\\u{unit:04x}")),
        }
    }
    ascii
}

fn hash_of(image: &[u8]) -> String {
    blake3::hash(image).to_hex()[..32].to_owned()
}

/// Checks the form of a request's `options`, drops `null` values, and turns `5000.0` into `5000`. The error is a message for the client.
pub fn read_options(options: &Value) -> Result<OptionValues, String> {
    let mut values = OptionValues::new();
    if options.is_null() {
        return Ok(values);
    }
    let options = options.as_object().ok_or(r#"must be a JSON object, such as {"pbr": true}"#)?;
    if options.len() > OPTIONS_MAX {
        return Err(format!("must have at most {OPTIONS_MAX} options"));
    }
    for (name, value) in options.iter().filter(|(_, value)| !value.is_null()) {
        if name.len() > OPTION_BYTES_MAX {
            return Err(format!("an option's name has at most {OPTION_BYTES_MAX} characters"));
        }
        let is_long = value.as_str().is_some_and(|text| text.len() > OPTION_BYTES_MAX);
        if is_long || value.is_array() || value.is_object() {
            return Err(format!(
                "{name:?} must be true, false, a number, or a string of at most {OPTION_BYTES_MAX} characters"
            ));
        }
        values.insert(name.clone(), normalised(value));
    }
    Ok(values)
}

/// Some clients write every number with a fraction, which a service rejects for an integer.
#[expect(clippy::cast_possible_truncation, reason = "the number is whole and in range")]
fn normalised(value: &Value) -> Value {
    let whole = value.as_f64().filter(|number| number.fract() == 0.0 && number.abs() <= EXACT_INTEGER_MAX);
    whole.map_or_else(|| value.clone(), |number| (number as i64).into())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn options_are_limited_in_number_and_length() {
        let with_count = |count| Value::from_iter((0..count).map(|index| (format!("o{index}"), true)));
        assert!(read_options(&with_count(OPTIONS_MAX)).is_ok());
        assert!(read_options(&with_count(OPTIONS_MAX + 1)).is_err());
        let [longest, too_long] = [0, 1].map(|excess| "n".repeat(OPTION_BYTES_MAX + excess));
        assert!(read_options(&json!({ &longest: longest })).is_ok());
        for wrong in [json!({ &too_long: 1 }), json!({ "a": too_long }), json!({ "a": [1] }), json!("pbr")] {
            assert!(read_options(&wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn equal_requests_have_equal_options() {
        let read = |options| read_options(&options).unwrap();
        assert_eq!(read(json!({ "polycount": 5e3, "pbr": null })), read(json!({ "polycount": 5000 })));
    }
}
