//! Others' programs as clients of `sn17 serve`: generated clients, an assistant's, nginx, an engine in a browser, and
//! readers of meshes.

use std::env;
use std::path::PathBuf;

use anyhow::Context;

use crate::report::Report;
use crate::test::{libtest, page};
use crate::tools::environment::Environment;
use crate::tools::{self, debian};
use crate::workspace::Workspace;

/// The folder of the tests and their packages.
const FOLDER: &str = "tests/clients";

/// Two generators of clients, and what the clients of the first one need.
const GENERATORS: Environment = Environment {
    name: "openapi-generators",
    recipe: &[&[
        "install",
        "openapi-generator-cli==7.26.0",
        "openapi-python-client==0.29.1",
        "lazy-imports==1.2.0",
        "pydantic==2.14.4",
        "python-dateutil==4.0.0",
        "urllib3==2.8.1",
    ]],
    module: "openapi_python_client",
};

/// Readers of meshes.
const MESH_READERS: Environment = Environment {
    name: "mesh-readers",
    recipe: &[&[
        "install",
        "trimesh==5.2.6",
        "usd-core==26.11",
        "lxml==6.2.1",
        "networkx==3.6.1",
        "pillow==13.0.0",
    ]],
    module: "trimesh",
};
/// Blender as a module, which takes 1 GB.
const BLENDER: Environment =
    Environment { name: "blender", recipe: &[&["install", "bpy==5.0.1"]], module: "bpy" };

/// A program that the tests are told of by a variable, unless that is set already.
struct Tool {
    variable: &'static str,
    name: &'static str,
    /// Debian's package of it, for where it is not installed.
    package: &'static str,
    /// Where that package has it.
    path: &'static str,
}

const TOOLS: [Tool; 2] = [
    Tool { variable: "SN17_NGINX", name: "nginx", package: "nginx", path: "usr/sbin/nginx" },
    Tool {
        variable: "SN17_JAVA",
        name: "java",
        package: "default-jre-headless",
        path: "usr/lib/jvm/default-java/bin/java",
    },
];

/// Checks the tests' scripts and runs them against the program `sn17`. A test whose tool cannot be had skips itself.
pub(crate) fn run(workspace: &Workspace, report: &Report) {
    let folder = workspace.root.join(FOLDER);
    // The helpers and checkers are those of the page's tests.
    let install = || page::install(&workspace.root.join(page::FOLDER)).and_then(|()| page::install(&folder));
    if report.check("clients packages", install).is_none() {
        return;
    }
    page::check_scripts("clients", &folder, report);
    let pythons = [("SN17_PYTHON", GENERATORS), ("SN17_MESH_READERS", MESH_READERS)];
    let mut variables = Vec::new();
    for (variable, environment) in
        pythons.into_iter().chain(workspace.is_full.then_some(("SN17_BLENDER", BLENDER)))
    {
        let python = report.check(environment.name, || Ok(environment.programs()?.join("python")));
        variables.extend(python.map(|program| (variable, program)));
    }
    for tool in TOOLS {
        let program = report.check(tool.name, || tool.program());
        variables.extend(program.map(|program| (tool.variable, program)));
    }
    if workspace.is_full {
        let installed =
            || tools::installed("prusa-slicer").context("`apt-get install prusa-slicer` installs it");
        variables.extend(report.check("PrusaSlicer", installed).map(|program| ("SN17_SLICER", program)));
    }
    libtest::run(report, "clients", "node", page::RUN_LIMIT, || {
        let mut command = page::node_tests(workspace, &folder)?;
        command.envs(variables);
        Ok(command)
    });
}

impl Tool {
    fn program(&self) -> anyhow::Result<PathBuf> {
        let named = env::var_os(self.variable).map(PathBuf::from);
        if let Some(program) = named.or_else(|| tools::installed(self.name)) {
            return Ok(program);
        }
        let root = debian::unpacked(&[self.package], |_| Ok(()))
            .with_context(|| format!("no {}; `apt-get install {}` installs it", self.name, self.package))?;
        Ok(root.join(self.path))
    }
}
