//! Requests and answers of the validators' routes: `get_tasks`, `add_result` and those that describe the gateway.
//!
//! The formats are those of the original gateway of October 2025. Workers of its successor of 2026 send a few fields more
//! and leave some out; they are understood too.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sn17_core::gateways::Gateway;
use sn17_core::policy::LendingRules;
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};

use crate::sr25519::{self, Keypair};
use crate::text;

/// The beginning of every signed text; the time in Unix seconds follows.
const SIGNED_PREFIX: &str = "404_GATEWAY_";
/// The answer to `add_result`. The original's validators wait for exactly this text.
pub const ACCEPTED: &str = "Ok";

/// A validator's signature over the time, which comes with each of its requests. It covers nothing else, so it is not
/// verified that a request was sent only once: see [`Proof::verify`].
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    /// The validator's ss58 address.
    #[serde(alias = "worker_hotkey")]
    pub validator_hotkey: String,
    /// `404_GATEWAY_` and the time in Unix seconds.
    pub timestamp: String,
    /// sr25519 signature of that whole text, as padded base64.
    pub signature: String,
}

impl core::fmt::Debug for Proof {
    /// Omits the signature, which must not appear in logs.
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter
            .debug_struct("Proof")
            .field("validator_hotkey", &self.validator_hotkey)
            .field("timestamp", &self.timestamp)
            .finish_non_exhaustive()
    }
}

/// Why a proof is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProofError {
    /// The timestamp is not of the expected form.
    #[error("timestamp must be {SIGNED_PREFIX} and the time in Unix seconds")]
    Timestamp,
    /// The signature is not the hotkey's over the timestamp, or one of the two is malformed.
    #[error("signature is not validator_hotkey's signature over timestamp")]
    Signature,
    /// It is too old.
    #[error("the timestamp is {0} seconds old: sign the current time, and check the clock")]
    TooOld(u64),
    /// It is too far in the future.
    #[error("the timestamp is {0} seconds ahead: check the clock")]
    TooFarAhead(u64),
}

impl Proof {
    /// Signs the current time. `randomness` is as for [`Keypair::sign`].
    pub fn sign(keypair: &Keypair, now: UnixMs, randomness: [u8; 32]) -> Self {
        let timestamp = format!("{SIGNED_PREFIX}{}", now.secs());
        let signature = STANDARD.encode(keypair.sign(timestamp.as_bytes(), randomness));
        Self { validator_hotkey: ss58::encode(&keypair.hotkey()), timestamp, signature }
    }

    /// Verifies that the validator signed this recently, and returns its hotkey. Several requests within a second have the
    /// same proof, so it is no nonce.
    ///
    /// # Errors
    /// [`ProofError`]. The signature is checked before the time.
    pub fn verify(&self, now: UnixMs, rules: &LendingRules) -> Result<Hotkey, ProofError> {
        let secs = self.timestamp.strip_prefix(SIGNED_PREFIX).and_then(|secs| secs.parse::<u64>().ok());
        let secs = secs.ok_or(ProofError::Timestamp)?;
        let hotkey = ss58::decode(&self.validator_hotkey).map_err(|_| ProofError::Signature)?;
        let signature = STANDARD.decode(&self.signature).map_err(|_| ProofError::Signature)?;
        let signature = signature.as_slice().try_into().map_err(|_| ProofError::Signature)?;
        if !sr25519::verify(&hotkey, self.timestamp.as_bytes(), signature) {
            return Err(ProofError::Signature);
        }
        let (age, ahead) = (now.secs().saturating_sub(secs), secs.saturating_sub(now.secs()));
        if age > rules.proof_secs {
            return Err(ProofError::TooOld(age));
        }
        if ahead > rules.proof_ahead_secs { Err(ProofError::TooFarAhead(ahead)) } else { Ok(hotkey) }
    }
}

/// The body of `POST /get_tasks`. Other fields are ignored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetTasks {
    /// Who asks.
    #[serde(flatten)]
    pub proof: Proof,
    /// Maximum number of tasks in the answer.
    pub requested_task_count: u64,
}

/// A task, as a validator gets it: with a text or with a picture.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LentTask {
    /// The task.
    pub id: TaskId,
    /// The text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prompt: Option<String>,
    /// The picture in base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
}

/// The answer to [`GetTasks`], and without tasks the answer of `GET /get_load`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TasksReply {
    /// The tasks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tasks: Option<Vec<LentTask>>,
    /// Every gateway of the cluster.
    pub gateways: Vec<Gateway>,
}

/// Why a gateway's answer cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum TasksReplyError {
    /// It is no text.
    #[error(transparent)]
    Text(#[from] text::NotText),
    /// It is no JSON with the members `tasks` and `gateways`.
    #[error("not a valid gateway response: {0}")]
    Json(#[from] serde_json::Error),
}

impl TasksReply {
    /// Reads the answer of any gateway. What else is in it is ignored, and so are rows that are no task or no gateway.
    ///
    /// # Errors
    /// If it is not JSON, or something else than tasks and gateways.
    pub fn read(body: &[u8]) -> Result<Self, TasksReplyError> {
        /// The answer with rows that are still to be looked at.
        #[derive(Deserialize)]
        struct Rows {
            #[serde(default)]
            tasks: Option<Vec<Value>>,
            #[serde(default)]
            gateways: Option<Vec<Value>>,
        }
        let Rows { tasks, gateways } = serde_json::from_str(&text::decode(body)?)?;
        let task = |row| serde_json::from_value::<LentTask>(row).ok();
        Ok(Self {
            tasks: tasks.map(|rows| rows.into_iter().filter_map(task).collect()),
            gateways: gateways.unwrap_or_default().iter().filter_map(gateway).collect(),
        })
    }

    /// The JSON, in ASCII alone: the original's validators lose an answer if a character of several bytes arrives in two
    /// pieces.
    pub fn to_json(&self) -> Vec<u8> {
        let json = serde_json::to_string(self).expect("texts and whole numbers always serialise");
        if json.is_ascii() {
            return json.into_bytes();
        }
        // All other characters are within texts, where they may be escaped.
        let mut ascii = String::with_capacity(2 * json.len());
        for character in json.chars() {
            if character.is_ascii() {
                ascii.push(character);
                continue;
            }
            for unit in character.encode_utf16(&mut [0; 2]) {
                ascii.push_str(&format!("\\u{unit:04x}"));
            }
        }
        ascii.into_bytes()
    }
}

/// Reads a row of the list of gateways. None if it does not say where the gateway is.
fn gateway(row: &Value) -> Option<Gateway> {
    let text = |name| row.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
    let number = |name| row.get(name).and_then(whole);
    let domain = Some(text("domain")).filter(|domain| !domain.is_empty())?;
    Some(Gateway {
        node_id: number("node_id")?,
        domain,
        ip: text("ip"),
        name: text("name"),
        http_port: number("http_port")?.try_into().ok()?,
        available_tasks: number("available_tasks").unwrap_or_default(),
        last_task_acquisition: number("last_task_acquisition").unwrap_or_default(),
        last_update: number("last_update").unwrap_or_default(),
    })
}

/// A whole number, which some write with a fraction or as a text.
fn whole(value: &Value) -> Option<u64> {
    let digits = match value {
        Value::Number(number) => number.to_string(),
        Value::String(text) => text.trim().to_owned(),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => return None,
    };
    digits.split('.').next()?.parse().ok()
}

/// The answer of `GET /get_leader`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leader {
    /// [`Gateway::node_id`].
    pub leader_id: u64,
    /// Its host name.
    pub domain: String,
    /// Its address, for people.
    pub ip: String,
    /// Its port.
    pub http_port: u16,
}

/// The fields of the form that `POST /add_result` takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResultField {
    /// The task.
    Id,
    /// [`Proof::validator_hotkey`].
    Hotkey,
    /// [`Proof::timestamp`].
    Timestamp,
    /// [`Proof::signature`].
    Signature,
    /// `success` or `failure`.
    Status,
    /// The splat: SPZ.
    Asset,
    /// The miner who made it.
    MinerHotkey,
    /// Why there is none.
    Reason,
    /// What the validator says of the miner or of itself. It is not used: splats are scored here, and who the miner is, is
    /// known from the metagraph.
    Unused,
}

impl ResultField {
    /// Finds the field for the name of a form's part.
    pub fn of(name: &str) -> Option<Self> {
        Some(match name {
            "id" => Self::Id,
            "validator_hotkey" | "worker_hotkey" => Self::Hotkey,
            "timestamp" => Self::Timestamp,
            "signature" => Self::Signature,
            "status" => Self::Status,
            "asset" => Self::Asset,
            "miner_hotkey" => Self::MinerHotkey,
            "reason" => Self::Reason,
            "score" | "miner_uid" | "miner_rating" | "worker_id" | "model" | "assignment_token" => {
                Self::Unused
            }
            _ => return None,
        })
    }
}

/// The text fields of a form, as far as they have arrived.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResultForm {
    /// Who sends it.
    pub proof: Proof,
    /// The task, unchecked.
    pub id: String,
    /// `success` or `failure`, unchecked.
    pub status: String,
    /// The miner's ss58 address, unchecked.
    pub miner_hotkey: String,
    /// Why there is no result.
    pub reason: String,
}

/// Why the form of a result is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResultFormError {
    /// A field is missing or empty.
    #[error("missing field `{0}`")]
    Missing(&'static str),
    /// The id is no UUID.
    #[error("id must be the task's id from get_tasks")]
    Id,
    /// The status is unknown.
    #[error("status must be success or failure")]
    Status,
    /// The miner's address is malformed.
    #[error("miner_hotkey must be an ss58 address")]
    Miner,
    /// The asset comes before the fields that say who sends it.
    #[error("the fields id, validator_hotkey, timestamp and signature must come before asset")]
    Order,
}

impl ResultForm {
    /// Adds a text field. Returns false if it was there before.
    pub fn add(&mut self, field: ResultField, text: String) -> bool {
        let place = match field {
            ResultField::Id => &mut self.id,
            ResultField::Hotkey => &mut self.proof.validator_hotkey,
            ResultField::Timestamp => &mut self.proof.timestamp,
            ResultField::Signature => &mut self.proof.signature,
            ResultField::Status => &mut self.status,
            ResultField::MinerHotkey => &mut self.miner_hotkey,
            ResultField::Reason => &mut self.reason,
            ResultField::Asset | ResultField::Unused => return true,
        };
        place.is_empty() && {
            *place = text;
            true
        }
    }

    /// The task.
    ///
    /// # Errors
    /// If the field is missing or malformed.
    pub fn task(&self) -> Result<TaskId, ResultFormError> {
        if self.id.is_empty() {
            return Err(ResultFormError::Missing("id"));
        }
        self.id.parse().map_err(|_| ResultFormError::Id)
    }

    /// Whether everything that must come before the asset is there.
    pub fn may_have_asset(&self) -> bool {
        let Proof { validator_hotkey, timestamp, signature } = &self.proof;
        [&self.id, validator_hotkey, timestamp, signature].into_iter().all(|text| !text.is_empty())
    }

    /// Whether the validator has a result.
    ///
    /// # Errors
    /// If the status is missing or unknown.
    pub fn is_success(&self) -> Result<bool, ResultFormError> {
        match self.status.as_str() {
            "success" => Ok(true),
            "failure" => Ok(false),
            "" => Err(ResultFormError::Missing("status")),
            _ => Err(ResultFormError::Status),
        }
    }

    /// The miner who made the result. Workers of the 2026 gateway name none: then it is the sender itself.
    ///
    /// # Errors
    /// If the address is malformed.
    pub fn miner(&self, sender: Hotkey) -> Result<Hotkey, ResultFormError> {
        if self.miner_hotkey.is_empty() {
            return Ok(sender);
        }
        ss58::decode(&self.miner_hotkey).map_err(|_| ResultFormError::Miner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMs = UnixMs::from_secs(1_760_000_000);
    /// A proof made with bittensor's own wallet.
    const RECORDED: &str = r#"{
        "validator_hotkey": "5DtDLm5rQHShDqojQpsvcN8tRXHVFaecfDoRet1SU6BFD9Fi",
        "timestamp": "404_GATEWAY_1760000000",
        "signature": "PKS3peplvC3FU0RPhXa/x1q4b0HLQnxuXBDV/9E1piK5QHEbK2EeGi/w3TDOcGE+Q7PmaCQxeir6cIOzCCURjw==",
        "requested_task_count": 50, "worker_id": "w", "model": null
    }"#;

    fn keypair() -> Keypair {
        Keypair::from_mini_secret(&[0x11; 32])
    }

    fn verify(proof: &Proof, now: UnixMs) -> Result<Hotkey, ProofError> {
        proof.verify(now, &LendingRules::default())
    }

    #[test]
    fn a_recorded_request_verifies_for_half_a_minute() {
        let request: GetTasks = serde_json::from_str(RECORDED).unwrap();
        assert_eq!(request.requested_task_count, 50);
        let at = |secs: i64| verify(&request.proof, UnixMs(NOW.0.strict_add_signed(secs * 1000)));
        let hotkey = keypair().hotkey();
        assert_eq!([at(0), at(30), at(-5)], [Ok(hotkey); 3]);
        assert_eq!([at(31), at(-6)], [Err(ProofError::TooOld(31)), Err(ProofError::TooFarAhead(6))]);
        let of_2026 = RECORDED.replace("validator_hotkey", "worker_hotkey");
        assert_eq!(serde_json::from_str::<GetTasks>(&of_2026).unwrap(), request);
        for bad in ["-1", "1.5", "\"10\"", "18446744073709551616"] {
            let text = RECORDED.replace(" 50", bad);
            assert!(serde_json::from_str::<GetTasks>(&text).is_err(), "{bad}");
        }
    }

    #[test]
    fn au_1_a_proof_is_its_signers_own() {
        let good = Proof::sign(&keypair(), NOW, [1; 32]);
        assert_eq!(verify(&good, NOW), Ok(keypair().hotkey()));
        let other = ss58::encode(&Keypair::from_mini_secret(&[8; 32]).hotkey());
        for bad in [
            Proof { validator_hotkey: other, ..good.clone() },
            Proof { validator_hotkey: "nobody".to_owned(), ..good.clone() },
            Proof { timestamp: "404_GATEWAY_1760000001".to_owned(), ..good.clone() },
            Proof { signature: String::new(), ..good.clone() },
            Proof { signature: STANDARD.encode([7; 64]), ..good.clone() },
        ] {
            assert_eq!(verify(&bad, NOW), Err(ProofError::Signature), "{bad:?}");
        }
        for timestamp in
            ["", "1760000000", "404_gateway_1760000000", "404_GATEWAY_", "404_GATEWAY_1760000000\n"]
        {
            let bad = Proof { timestamp: timestamp.to_owned(), ..good.clone() };
            assert_eq!(verify(&bad, NOW), Err(ProofError::Timestamp), "{timestamp}");
        }
    }

    #[test]
    fn answers_are_ascii_and_say_the_same() {
        let prompt = "a \"dragon\" 🐉\u{7f}, größer\\".to_owned();
        let task = LentTask { id: TaskId(7), prompt: Some(prompt), image: None };
        let reply = TasksReply { tasks: Some(vec![task]), gateways: Vec::new() };
        let json = reply.to_json();
        assert!(json.is_ascii());
        assert_eq!(serde_json::from_slice::<TasksReply>(&json).unwrap(), reply);
        let text = String::from_utf8(json).unwrap();
        assert!(text.contains(r#""prompt":"a \"dragon\" \ud83d\udc09"#) && !text.contains("image"), "{text}");
    }

    #[test]
    fn answers_of_other_gateways_are_read_with_whatever_else_is_in_them() {
        let id = TaskId(7);
        let of_2026 = format!(
            r#"{{"tasks": [{{"id": "{id}", "prompt": "a barn", "image": null, "model": "404-3dgs", "seed": 0}}, {{"id": 7}}],
                "gateways": [{{"node_id": "5", "domain": "eu.example", "http_port": 4443.0, "last_update": 1760000000.25,
                "available_tasks": null, "region": {{}}}}, {{"node_id": 6}}, null], "version": [1]}}"#
        );
        let gateway = Gateway {
            node_id: 5,
            domain: "eu.example".to_owned(),
            ip: String::new(),
            name: String::new(),
            http_port: 4443,
            available_tasks: 0,
            last_task_acquisition: 0,
            last_update: 1_760_000_000,
        };
        let task = LentTask { id, prompt: Some("a barn".to_owned()), image: None };
        let expected = TasksReply { tasks: Some(vec![task]), gateways: vec![gateway] };
        for text in [of_2026.clone(), format!("\u{feff}{of_2026}")] {
            assert_eq!(TasksReply::read(text.as_bytes()).unwrap(), expected);
        }
        assert_eq!(TasksReply::read(&expected.to_json()).unwrap(), expected, "our own");
        for empty in ["{}", r#"{"tasks": null, "gateways": null}"#] {
            assert_eq!(TasksReply::read(empty.as_bytes()).unwrap(), TasksReply::default(), "{empty}");
        }
        for wrong in ["", "<html>", r#"{"tasks": 5}"#, "gr\u{0}"] {
            assert!(TasksReply::read(wrong.as_bytes()).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_form_says_what_it_lacks() {
        let mut form = ResultForm::default();
        assert_eq!(form.task(), Err(ResultFormError::Missing("id")));
        assert!(form.add(ResultField::Id, "x".to_owned()));
        assert!(!form.add(ResultField::Id, "y".to_owned()), "a field counts once");
        assert_eq!(form.task(), Err(ResultFormError::Id));
        assert!(!form.may_have_asset());
        for (name, text) in [("worker_hotkey", "h"), ("timestamp", "t"), ("signature", "s"), ("score", "0.9")]
        {
            assert!(form.add(ResultField::of(name).unwrap(), text.to_owned()));
        }
        assert!(form.may_have_asset());
        assert_eq!(form.is_success(), Err(ResultFormError::Missing("status")));
        assert_eq!(form.miner(Hotkey([1; 32])), Ok(Hotkey([1; 32])));
        form.add(ResultField::MinerHotkey, "nobody".to_owned());
        assert_eq!(form.miner(Hotkey([1; 32])), Err(ResultFormError::Miner));
        assert_eq!(ResultField::of("prompt"), None);
    }
}
