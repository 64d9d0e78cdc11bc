//! The generators' presets against real Gradio and Cog, and against stand-ins that their makers' clients accept.

use std::time::Duration;

use crate::report::Report;
use crate::test::libtest;
use crate::tools::environment::{self, Environment};
use crate::workspace::Workspace;

const RUN_LIMIT: Duration = Duration::from_secs(1200);

// Neither names Gradio or Tripo's client as its module: unless told otherwise, they call their makers when imported.
const SERVERS_AND_CLIENTS: Environment = Environment {
    name: "generators",
    recipe: &[&[
        "install",
        "gradio==6.34.0",
        "cog==0.23.1",
        "fal-client==1.0.3",
        "replicate==1.0.7",
        "tripo3d==1.0.0",
    ]],
    module: "replicate",
};
/// The version that TRELLIS pins.
const GRADIO_4: Environment = Environment {
    name: "gradio-4",
    recipe: &[&["install", "gradio==4.44.1", "huggingface_hub<1", "pydantic==2.10.6", "fastapi==0.115.6"]],
    module: "fastapi",
};

pub(crate) fn run(workspace: &Workspace, report: &Report) {
    libtest::run(report, "generators", "python", RUN_LIMIT, || {
        let mut python = environment::command(&SERVERS_AND_CLIENTS.programs()?.join("python"));
        python.arg(workspace.root.join("tests/generators/run.py")).envs([
            ("PYTHONPATH", workspace.root.join("tests/python")),
            ("SN17_BIN", workspace.program("sn17")),
            ("SN17_GRADIO_4", GRADIO_4.programs()?.join("python")),
        ]);
        Ok(python)
    });
}
