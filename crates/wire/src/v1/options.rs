//! The settings of a new task that only an on-demand network takes.

use serde_json::Value;
use sn17_core::policy::OnDemandRules;

use super::problem::WrongField;
use crate::labels::{self, Labels};

/// Maximum number of miners that a task can name, and the length of a name or an address.
const MINERS_MAX: usize = 32;
const MINER_BYTES_MAX: usize = 128;

/// How a task waits, what it is called, and who may make it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskOptions {
    /// How long it waits for a miner. None for the policy's time.
    pub queue_secs: Option<u64>,
    /// Its name and tags.
    pub labels: Labels,
    /// The names or addresses of the miners that may answer it. Empty if all may.
    pub miners: Vec<String>,
}

impl TaskOptions {
    /// Their names in JSON and in a form.
    pub const FIELDS: [&str; 4] = ["queue_secs", "name", "tags", "miners"];

    /// Takes them out of a request's JSON.
    pub fn take(request: &mut Value) -> Result<Self, WrongField> {
        let mut options = Self::default();
        for field in Self::FIELDS {
            match (field, request.as_object_mut().and_then(|fields| fields.remove(field))) {
                (_, None | Some(Value::Null)) => {}
                // JSON has one kind of number: `60.0` is 60.
                ("queue_secs", Some(value)) => {
                    options.add(field, &value.as_f64().map(|secs| secs.to_string()).unwrap_or_default())?;
                }
                ("name", Some(value)) => {
                    options.add(
                        field,
                        value.as_str().ok_or_else(|| WrongField::new(field, "must be a string"))?,
                    )?;
                }
                (_, Some(value)) => {
                    let no_list =
                        || WrongField::new(field, r#"must be an array of strings, such as ["one", "two"]"#);
                    for item in value.as_array().ok_or_else(no_list)? {
                        options.add(field, item.as_str().ok_or_else(no_list)?)?;
                    }
                }
            }
        }
        Ok(options)
    }

    /// Reads one of the [fields](Self::FIELDS) from a form. A list is separated by commas, or its field is repeated.
    pub fn add(&mut self, field: &str, text: &str) -> Result<(), WrongField> {
        let wrong = |detail: String| WrongField::new(field, detail);
        match field {
            "queue_secs" if self.queue_secs.is_none() => {
                self.queue_secs = Some(read_queue_secs(text).map_err(wrong)?);
            }
            "name" if self.labels.name.is_none() => {
                self.labels.name = labels::read_name(text).map_err(|error| wrong(error.to_string()))?;
            }
            "tags" => {
                let all = self.labels.tags.iter().map(String::as_str).chain([text]);
                self.labels.tags = labels::read_tags(all).map_err(|error| wrong(error.to_string()))?;
            }
            "miners" => self.add_miners(text).map_err(wrong)?,
            _ => return Err(wrong("occurs twice".to_owned())),
        }
        Ok(())
    }

    /// The first field that is set, of those that need an entry beside the task.
    #[must_use]
    pub fn field_for_entry(&self) -> Option<&'static str> {
        let fields = [
            ("name", self.labels.name.is_some()),
            ("tags", !self.labels.tags.is_empty()),
            ("miners", !self.miners.is_empty()),
        ];
        fields.into_iter().find_map(|(field, is_set)| is_set.then_some(field))
    }

    fn add_miners(&mut self, text: &str) -> Result<(), String> {
        for name in text.split(',').map(str::trim).filter(|name| !name.is_empty()) {
            if self.miners.len() == MINERS_MAX || name.len() > MINER_BYTES_MAX {
                return Err(format!(
                    "must be at most {MINERS_MAX} of the names that `GET /v1/generators` lists"
                ));
            }
            self.miners.push(name.to_owned());
        }
        Ok(())
    }
}

fn read_queue_secs(text: &str) -> Result<u64, String> {
    let longest = OnDemandRules::QUEUE_SECS_MAX;
    let secs = text.trim().parse().ok().filter(|secs| (1..=longest).contains(secs));
    secs.ok_or_else(|| format!("must be a whole number of seconds from 1 to {longest}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_list_of_miners_has_limits() {
        let is_taken = |names: Vec<String>| TaskOptions::take(&mut json!({ "miners": names })).is_ok();
        assert!(is_taken(vec!["m".repeat(MINER_BYTES_MAX); MINERS_MAX]));
        assert!(!is_taken(vec!["m".to_owned(); MINERS_MAX + 1]));
        assert!(!is_taken(vec!["m".repeat(MINER_BYTES_MAX + 1)]));
    }
}
