//! Parses `--option NAME=VALUE`.

use std::collections::BTreeMap;

use serde_json::Value;

pub(super) type Options = BTreeMap<String, Value>;

/// A value is a boolean or a number if JSON reads it as one, and otherwise a string. Double quotes force a string.
pub(super) fn parse(argument: &str) -> Result<(String, Value), String> {
    let Some((name, text)) = argument.split_once('=').filter(|(name, _)| !name.trim().is_empty()) else {
        return Err("expected NAME=VALUE, such as pbr=true; `sn17 generators` lists the options".to_owned());
    };
    let value = match serde_json::from_str(text) {
        Ok(value @ (Value::Bool(_) | Value::Number(_) | Value::String(_))) => value,
        _ => Value::from(text),
    };
    Ok((name.trim().to_owned(), value))
}

pub(super) fn collect(given: &[(String, Value)]) -> anyhow::Result<Options> {
    let mut options = Options::new();
    for (name, value) in given {
        if let Some(earlier) = options.insert(name.clone(), value.clone()) {
            anyhow::ensure!(
                earlier == *value,
                "--option {name} is set to both {earlier} and {value}; remove one"
            );
        }
    }
    Ok(options)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn values_get_their_json_type() {
        for (argument, value) in [
            ("a=true", json!(true)),
            ("a=5000", json!(5000)),
            ("a=0.5", json!(0.5)),
            ("a=quad", json!("quad")),
            ("a=\"512\"", json!("512")),
            ("a=x=y", json!("x=y")),
            ("a=null", json!("null")),
        ] {
            assert_eq!(parse(argument), Ok(("a".to_owned(), value)));
        }
        assert!(parse("pbr").is_err() && parse("=true").is_err());
    }

    #[test]
    fn contradictory_values_are_rejected() {
        let pbr = |value: bool| ("pbr".to_owned(), json!(value));
        assert_eq!(collect(&[pbr(true), pbr(true)]).unwrap().len(), 1);
        assert!(collect(&[pbr(true), pbr(false)]).is_err());
    }
}
