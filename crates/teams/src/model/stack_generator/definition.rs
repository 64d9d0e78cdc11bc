//! One entry of the template parameter `Generators`.

use serde::{Deserialize, Serialize};

/// The top folder of the blobs that hold users' presets. The generator `preset:HASH` names the blob `HASH.json` there.
pub const PRESETS_FOLDER: &str = "generator-presets";

/// A generator and its options. Each field has the meaning of the `sn17 serve` option with the same name.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Definition {
    pub generator: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// US dollars per paid call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<f64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls_per_day: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concurrency: Option<u32>,
    /// In seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up: Option<String>,
    /// In degrees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub turn: Option<i32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image_server: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image_model: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image_size: Option<String>,
}

impl Definition {
    /// Parses a JSON list of definitions, or generators that are separated by commas.
    pub fn parse_list(text: &str) -> Result<Vec<Self>, String> {
        if text.trim_start().starts_with(['[', '{']) {
            return serde_json::from_str(text).map_err(|error| {
                format!(
                    "the parameter Generators is invalid: {error}; write `meshy,tripo` or \
                     [{{\"generator\": \"meshy\", \"price\": 0.4}}]"
                )
            });
        }
        let generators = text.split(',').map(str::trim).filter(|generator| !generator.is_empty());
        Ok(generators.map(|generator| Self { generator: generator.to_owned(), ..Self::default() }).collect())
    }

    /// Whether `other` can continue the paid jobs that were started with this definition.
    pub fn has_same_services(&self, other: &Self) -> bool {
        self.generator == other.generator && self.image_server == other.image_server
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_spellings_give_the_same_definitions() {
        let short = Definition::parse_list(" meshy, fal:a/b ,").unwrap();
        let json = Definition::parse_list(r#" [{"generator": "meshy"}, {"generator": "fal:a/b"}]"#).unwrap();
        assert_eq!((short.len(), &short), (2, &json));
        assert_eq!(Definition::parse_list("").unwrap(), []);
    }

    #[test]
    fn a_misspelled_limit_is_an_error() {
        let error = Definition::parse_list(r#"[{"generator": "meshy", "calls": 5}]"#).unwrap_err();
        assert!(error.contains("unknown field `calls`"), "{error}");
    }
}
