//! The registered miners as JSON: the file that `serve` watches, and the body of the admin route.

use std::collections::BTreeMap;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use sn17_core::ss58::{self, Ss58Error};
use sn17_core::state::Neuron;

use crate::json::{JsonError, from_slice};
use crate::names::{self, Name};

/// Maximum number of slots in a network: the chain's limit under Yuma consensus. Null consensus allows more, which sn17 refuses.
pub const NEURONS_MAX: usize = 256;

/// The metagraph as JSON: `{"neurons": [{"uid": 0, "hotkey": "5…", "stake": 1000.0, "incentive": 0.1}]}`.
///
/// Other programs write more members, which are ignored.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Metagraph {
    /// One entry per registered neuron, at most [`NEURONS_MAX`].
    pub neurons: Vec<NeuronEntry>,
}

/// One neuron of a [`Metagraph`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NeuronEntry {
    /// Its uid, the number of its slot.
    pub uid: u16,
    /// Its ss58 address.
    pub hotkey: String,
    /// Its owner's ss58 address, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coldkey: Option<String>,
    /// Total stake in tokens; 0 if absent.
    #[serde(default)]
    pub stake: f64,
    /// Incentive from 0 to 1; 0 if absent.
    #[serde(default)]
    pub incentive: f64,
}

/// Why a document is not a valid metagraph. Non-finite numbers need no error of their own: JSON cannot express them.
#[derive(Debug, thiserror::Error)]
pub enum MetagraphError {
    /// It is not the JSON of a [`Metagraph`].
    #[error("malformed JSON: {0}")]
    Malformed(JsonError),
    /// More neurons than a subnet has slots.
    #[error("more than {NEURONS_MAX} neurons")]
    TooMany,
    /// A hotkey or a coldkey is not a valid ss58 address.
    #[error("uid {uid}: {error}")]
    Hotkey {
        /// The neuron's uid.
        uid: u16,
        /// What is wrong with the address.
        error: Ss58Error,
    },
    /// A slot or a hotkey occurs twice.
    #[error("uid {uid} or its hotkey occurs twice")]
    Twice {
        /// The uid of the second entry.
        uid: u16,
    },
}

impl Metagraph {
    /// Converts neurons to their JSON form.
    pub fn of(neurons: &[Neuron]) -> Self {
        let entry = |neuron: &Neuron| NeuronEntry {
            uid: neuron.uid,
            hotkey: ss58::encode(&neuron.hotkey),
            coldkey: neuron.coldkey.as_ref().map(ss58::encode),
            stake: neuron.stake,
            incentive: neuron.incentive,
        };
        Self { neurons: neurons.iter().map(entry).collect() }
    }

    /// Parses and checks a JSON document; the caller must limit its size. The returned neurons are sorted by uid.
    ///
    /// # Errors
    /// [`MetagraphError`] for the first thing that is wrong.
    pub fn read(json: &[u8]) -> Result<Vec<Neuron>, MetagraphError> {
        let metagraph: Self = from_slice(json).map_err(MetagraphError::Malformed)?;
        from_slice::<Spelling>(json).map_err(MetagraphError::Malformed)?;
        metagraph.check()
    }

    /// Checks what the types alone do not guarantee. The returned neurons are sorted by uid.
    ///
    /// # Errors
    /// [`MetagraphError`] for the first thing that is wrong.
    pub fn check(self) -> Result<Vec<Neuron>, MetagraphError> {
        if self.neurons.len() > NEURONS_MAX {
            return Err(MetagraphError::TooMany);
        }
        let mut neurons: Vec<Neuron> = Vec::with_capacity(self.neurons.len());
        for NeuronEntry { uid, hotkey, coldkey, stake, incentive } in self.neurons {
            let decode =
                |address: &str| ss58::decode(address).map_err(|error| MetagraphError::Hotkey { uid, error });
            let hotkey = decode(&hotkey)?;
            let coldkey = coldkey.as_deref().map(decode).transpose()?;
            if neurons.iter().any(|other| other.uid == uid || other.hotkey == hotkey) {
                return Err(MetagraphError::Twice { uid });
            }
            neurons.push(Neuron { uid, hotkey, coldkey, stake, incentive });
        }
        neurons.sort_unstable_by_key(|neuron| neuron.uid);
        Ok(neurons)
    }
}

/// The members that a [`NeuronEntry`] may lack. A misspelt one would be taken for another program's.
const OPTIONAL: [Name; 3] = [("coldkey", &[]), ("stake", &[]), ("incentive", &[])];

/// Reads only the names of the neurons' members, and fails at a misspelt one.
#[derive(Deserialize)]
struct Spelling {
    #[serde(rename = "neurons")]
    _neurons: Vec<Members>,
}

#[derive(Deserialize)]
#[serde(try_from = "BTreeMap<String, IgnoredAny>")]
struct Members;

impl TryFrom<BTreeMap<String, IgnoredAny>> for Members {
    type Error = String;

    fn try_from(members: BTreeMap<String, IgnoredAny>) -> Result<Self, String> {
        let is_own = |name: &String| OPTIONAL.iter().any(|(own, _)| own == name);
        let misspelt = members.keys().filter(|name| !is_own(name)).find_map(|name| {
            let meant = names::meant(name, &OPTIONAL).filter(|meant| !members.contains_key(*meant))?;
            Some(format!("unknown field `{name}`, did you mean `{meant}`?"))
        });
        misspelt.map_or(Ok(Self), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALICE: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
    const BOB: &str = "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty";

    #[test]
    fn a_metagraph_reads_by_uid_and_writes() {
        let text = format!(
            r#"{{"neurons":[{{"uid":9,"hotkey":"{BOB}"}},{{"uid":3,"hotkey":"{ALICE}","stake":1.5}}]}}"#
        );
        let neurons = Metagraph::read(text.as_bytes()).unwrap();
        assert_eq!(neurons.iter().map(|neuron| neuron.uid).collect::<Vec<_>>(), [3, 9]);
        let written = serde_json::to_vec(&Metagraph::of(&neurons)).unwrap();
        assert_eq!(Metagraph::read(&written).unwrap(), neurons);
    }

    #[test]
    fn members_of_other_programs_are_ignored() {
        let neuron =
            format!(r#"{{"uid":1,"hotkey":"{ALICE}","stake":2,"stakes":[1,1],"axon":{{"ip":"1.2.3.4"}}}}"#);
        let text = format!(r#"{{"validator":"{BOB}","block":7,"neurons":[{neuron}]}}"#);
        let neurons = Metagraph::read(text.as_bytes()).unwrap();
        assert_eq!((neurons.len(), neurons[0].stake), (1, 2.0));
    }

    #[test]
    fn what_is_none_is_refused_with_its_reason() {
        let neuron = |uid: usize, hotkey: &str| format!(r#"{{"uid":{uid},"hotkey":"{hotkey}"}}"#);
        let of = |neurons: &[String]| format!(r#"{{"neurons":[{}]}}"#, neurons.join(","));
        let many = |count: usize| {
            let keys = (0..count).map(|uid| {
                let mut key = [0; 32];
                key[..8].copy_from_slice(&uid.to_le_bytes());
                neuron(uid, &ss58::encode(&sn17_core::Hotkey(key)))
            });
            of(&keys.collect::<Vec<_>>())
        };
        assert_eq!(Metagraph::read(many(NEURONS_MAX).as_bytes()).unwrap().len(), NEURONS_MAX);
        for (text, words) in [
            (many(NEURONS_MAX + 1), "more than 256 neurons"),
            (of(&[neuron(1, ALICE), neuron(2, ALICE)]), "uid 2 or its hotkey occurs twice"),
            (of(&[neuron(1, ALICE), neuron(1, BOB)]), "uid 1 or its hotkey occurs twice"),
            (of(&[neuron(1, "5Grw")]), "uid 1: not a base58 encoding of 35 bytes"),
            (r#"{"miners":[]}"#.to_owned(), "malformed JSON: missing field `neurons`"),
            (
                format!(r#"{{"neurons":[{{"uid":1,"hotkey":"{ALICE}","incentives":1}}]}}"#),
                "malformed JSON: unknown field `incentives`, did you mean `incentive`? at line 1 column ",
            ),
            (String::new(), "malformed JSON: EOF"),
            ("[]".to_owned(), "malformed JSON: "),
            (
                format!(r#"{{"neurons":[{{"uid":1,"hotkey":"{ALICE}","stake":1e999}}]}}"#),
                "malformed JSON: number out of",
            ),
        ] {
            let error = Metagraph::read(text.as_bytes()).unwrap_err().to_string();
            assert!(error.starts_with(words), "{error}");
        }
    }
}
