//! Calls to AWS, by the Python SDK that comes with the SAM CLI.
//!
//! Rust's SDK would take xtask minutes to compile, and AWS's command line is another tool that takes a second a call.

use std::fmt;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use anyhow::Context;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::advice;

const PROGRAM: &str = include_str!("sdk.py");

#[derive(Debug)]
pub struct Sdk {
    child: Child,
    pipes: Mutex<(ChildStdin, BufReader<ChildStdout>)>,
}

/// Why a call has failed.
#[derive(Debug, Deserialize)]
pub struct Refusal {
    /// AWS's code, or the name of the SDK's exception if AWS has not answered.
    pub code: String,
    pub message: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Line {
    Output(Value),
    Error(Refusal),
    /// Bytes of an upload; negative for those of a part that is tried again.
    Sent(i64),
}

impl Sdk {
    /// Starts it with the interpreter of the SAM CLI's environment.
    pub fn start(mut python: Command) -> anyhow::Result<Self> {
        // Isolated, so that no file of the working folder is taken for a module.
        python.args(["-I", "-X", "utf8", "-c", PROGRAM]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = python.spawn().context("cannot run the Python of the SAM CLI")?;
        let pipes = child.stdin.take().zip(child.stdout.take().map(BufReader::new));
        Ok(Self { pipes: Mutex::new(pipes.context("the child has no pipes")?), child })
    }

    /// One operation, with the names of boto3; all pages of its answer. An error may be a [`Refusal`].
    pub fn call(&self, service: &str, operation: &str, input: Value) -> anyhow::Result<Value> {
        self.call_with(service, operation, input, |_| {})
    }

    /// As [`Sdk::call`], but a refusal with this code is the answer null.
    pub fn call_unless(
        &self,
        code: &str,
        service: &str,
        operation: &str,
        input: Value,
    ) -> anyhow::Result<Value> {
        match self.call(service, operation, input) {
            Err(error) if Refusal::of(&error).is_some_and(|refusal| refusal.code == code) => Ok(Value::Null),
            answer => answer,
        }
    }

    /// As [`Sdk::call`], and tells `sent` how the upload of a file goes on.
    pub fn call_with(
        &self,
        service: &str,
        operation: &str,
        input: Value,
        mut sent: impl FnMut(i64),
    ) -> anyhow::Result<Value> {
        let (requests, answers) = &mut *self.pipes.lock();
        let mut request = json!({ "service": service, "operation": operation });
        request["input"] = input;
        writeln!(requests, "{request}").context("the AWS SDK exited unexpectedly")?;
        loop {
            let line = answers.lines().next().context("the AWS SDK exited unexpectedly")??;
            match serde_json::from_str(&line).context("cannot parse the AWS SDK's output")? {
                Line::Output(output) => return Ok(output),
                Line::Error(refusal) => return Err(refusal).context(format!("{service} {operation}")),
                Line::Sent(bytes) => sent(bytes),
            }
        }
    }

    /// A template of CloudFormation as JSON.
    pub fn template(&self, file: &Path) -> anyhow::Result<Value> {
        self.call("local", "template", json!({ "path": file }))
    }
}

impl Drop for Sdk {
    fn drop(&mut self) {
        // An error means that it has ended by itself.
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

impl Refusal {
    /// The refusal that an error is, if it is one.
    pub fn of(error: &anyhow::Error) -> Option<&Self> {
        error.downcast_ref()
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} ({})", self.message, self.code)?;
        match advice::for_control_policy(&self.message) {
            Some(advice) => write!(formatter, ": {advice}"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for Refusal {}

/// The text at a JSON pointer of an answer.
pub fn text(answer: &Value, pointer: &str) -> anyhow::Result<String> {
    let text = answer.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
    text.with_context(|| format!("AWS's response has no {pointer}"))
}

/// The rows of a list in an answer, which AWS may leave out if it is empty.
pub fn rows(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
