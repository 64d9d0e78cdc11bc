//! Names the generator that a user should select, after the network has rejected a task's generators or views.

use serde_json::Value;
use sn17_wire::v1::Generator;

use super::Api;
use super::error::CallError;

const ABOUT_GENERATORS: &str = "`#/miners`: ";
const ABOUT_VIEWS: &str = "`#/views`: ";
/// A name with at most this many wrong, missing, added or swapped letters counts as mistyped.
const TYPOS_MAX: usize = 2;

impl Api {
    /// `body` is the rejected request. Only the error's words change, so callers can still inspect its status.
    pub(super) async fn with_generator_advice(
        &self,
        mut error: anyhow::Error,
        body: &Value,
    ) -> anyhow::Error {
        let words = CallError::of(&error).map(|call| call.words.clone()).unwrap_or_default();
        let advise: fn(&str, &Value, &[Generator]) -> Option<String> = if words.starts_with(ABOUT_GENERATORS)
        {
            about_name
        } else if words.starts_with(ABOUT_VIEWS) {
            about_views
        } else {
            return error;
        };
        if let Ok(Some(list)) = self.generators().await
            && let Some(advice) = advise(&words, body, &list.generators)
            && let Some(call) = error.downcast_mut::<CallError>()
        {
            call.words = advice;
        }
        error
    }
}

fn about_name(words: &str, body: &Value, generators: &[Generator]) -> Option<String> {
    // The network quotes the name that it does not know.
    let mut names = body["miners"].as_array()?.iter().filter_map(Value::as_str);
    let unknown = names.find(|name| words.contains(&format!("{name:?}")))?;
    let typos = |generator: &&Generator| strsim::osa_distance(unknown, &generator.name);
    let closest = generators.iter().min_by_key(typos)?;
    let is_mistyped = (1..=TYPOS_MAX).contains(&typos(&closest));
    is_mistyped.then(|| format!("there is no generator {unknown:?}: did you mean {:?}?", closest.name))
}

fn about_views(words: &str, body: &Value, generators: &[Generator]) -> Option<String> {
    let views = body["views"].as_object()?;
    let able = generators.iter().filter(|generator| views.keys().all(|view| generator.views.contains(view)));
    let names: Vec<&str> = able.map(|generator| generator.name.as_str()).collect();
    (!names.is_empty()).then(|| format!("{words}; generators that accept these views: {}", names.join(", ")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn generator(name: &str, views: &[&str]) -> Generator {
        let mut generator = Generator::default();
        generator.name = name.to_owned();
        generator.views = views.iter().map(|view| (*view).to_owned()).collect();
        generator
    }

    fn generators() -> [Generator; 2] {
        [generator("fal", &[]), generator("meshy", &["front", "back"])]
    }

    fn advice_for(name: &str) -> Option<String> {
        about_name(
            &format!("no miner is called {name:?}"),
            &json!({ "miners": ["fal", name] }),
            &generators(),
        )
    }

    #[test]
    fn a_mistyped_name_gets_the_closest_name() {
        assert_eq!(advice_for("meshi").unwrap(), r#"there is no generator "meshi": did you mean "meshy"?"#);
        assert!(advice_for("mashi").is_some());
        assert_eq!(advice_for("masti"), None);
        assert_eq!(advice_for("meshy"), None);
    }

    #[test]
    fn rejected_views_get_the_generators_that_accept_them() {
        let advice = about_views("no", &json!({ "views": { "back": "" } }), &generators());
        assert_eq!(advice.unwrap(), "no; generators that accept these views: meshy");
        assert_eq!(about_views("no", &json!({ "views": { "back": "", "left": "" } }), &generators()), None);
    }
}
