//! Decides the next step of a key rotation from what IAM, this machine and the edge report.

use super::keys::ListedKey;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step<'a> {
    /// Delete a key that nothing uses, then create a key and give it to the edge.
    Create { unused: Option<&'a str> },
    /// Give the edge the key that an interrupted run has saved.
    Resume,
    /// The edge has its new key. Delete the old one.
    Finish { old: &'a str },
}

/// `keys` are the user's, oldest first. `saved` is the id of the key on this machine. `in_use` is the end of the id that the
/// edge reports, if it is ready.
pub(super) fn next_step<'a>(
    keys: &'a [ListedKey],
    saved: Option<&str>,
    in_use: Option<&str>,
) -> anyhow::Result<Step<'a>> {
    let is_in_use = |key: &ListedKey| in_use.is_some_and(|hint| key.id.ends_with(hint));
    anyhow::ensure!(
        in_use.is_none() || keys.iter().any(is_in_use),
        "the edge at this URL uses another user's access key: give this edge's URL with --url"
    );
    let [older, newer] = keys else { return Ok(Step::Create { unused: None }) };
    if let Some(inactive) = keys.iter().find(|key| !key.is_active) {
        return Ok(Step::Create { unused: Some(&inactive.id) });
    }
    if is_in_use(newer) && !is_in_use(older) {
        return Ok(Step::Finish { old: &older.id });
    }
    if saved == Some(&newer.id) {
        return Ok(Step::Resume);
    }
    anyhow::ensure!(
        is_in_use(older) && !is_in_use(newer),
        "the edge has two active access keys, and does not report which it uses: start the edge, or deactivate the \
         unused key in IAM's console"
    );
    // A run was interrupted before it saved this key, whose secret is now lost.
    Ok(Step::Create { unused: Some(&newer.id) })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A key in lower case is inactive.
    fn keys(ids: &[&str]) -> Vec<ListedKey> {
        ids.iter().map(|id| ListedKey { id: (*id).to_owned(), is_active: *id == id.to_uppercase() }).collect()
    }

    #[test]
    fn a_rotation_continues_after_an_interruption_at_any_step() {
        let (one, two) = (keys(&["K-OLD"]), keys(&["K-OLD", "K-NEW"]));
        assert_eq!(next_step(&one, Some("K-OLD"), Some("OLD")).unwrap(), Step::Create { unused: None });
        assert_eq!(
            next_step(&two, Some("K-OLD"), Some("OLD")).unwrap(),
            Step::Create { unused: Some("K-NEW") }
        );
        assert_eq!(next_step(&two, Some("K-NEW"), Some("OLD")).unwrap(), Step::Resume);
        assert_eq!(next_step(&two, Some("K-NEW"), None).unwrap(), Step::Resume);
        for saved in [Some("K-NEW"), Some("K-OLD"), None] {
            assert_eq!(next_step(&two, saved, Some("NEW")).unwrap(), Step::Finish { old: "K-OLD" });
        }
    }

    #[test]
    fn a_deactivated_key_is_replaced_while_the_edge_is_down() {
        assert_eq!(
            next_step(&keys(&["leaked"]), Some("leaked"), None).unwrap(),
            Step::Create { unused: None }
        );
        assert_eq!(
            next_step(&keys(&["K-OLD", "leaked"]), None, None).unwrap(),
            Step::Create { unused: Some("leaked") }
        );
    }

    #[test]
    fn no_key_is_deleted_that_the_edge_may_use() {
        let two = keys(&["K-OLD", "K-NEW"]);
        assert!(next_step(&two, Some("K-OLD"), None).unwrap_err().to_string().contains("two active"));
        assert!(next_step(&two, Some("K-NEW"), Some("SPIN")).unwrap_err().to_string().contains("--url"));
    }
}
