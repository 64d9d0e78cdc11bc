//! The CI jobs, and the groups that select several jobs.

use clap::ValueEnum;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Job {
    /// The README's two commands, which must share one build.
    Product,
    /// As `cargo xtask lint`.
    Lint,
    /// Paid jobs, some seeds of the fault simulation, a short tournament, the `OpenAPI` description, and the web UI's types
    /// and smoke test.
    Guards,
    /// The functions and their adapters, on the emulator.
    Aws,
    /// An unoptimised Cloudflare Worker, in workerd.
    Worker,
    /// An unoptimised Spin component, in Wasmtime.
    Spin,
    /// Deploying, updating and operating a stack, contention and the AWS demo, on the emulator.
    AwsOperations,
    /// Whether the edges compile for WASM, without a warning of clippy.
    EdgesCompile,
    /// The edges as they are shipped, in their runtimes.
    Edges,
    /// The container images with unoptimised programs, built and run.
    Images,
    /// The tests that `cargo test` ignores: real models, Vulkan, crashes and damage.
    Long,
    /// Python miners, the page in a browser, others' clients and generators' servers.
    Clients,
    /// Simulations, fuzzing, the `OpenAPI` description, vectors in WASM, the tools and xtask.
    Tools,
    /// The README's examples, and the commands of each reader's first page.
    Manual,
    /// Every job above.
    All,
    /// The optimised Lambda ZIP files: their sizes, and the AWS demo.
    Zips,
    /// The release archive, unpacked outside the checkout and deployed to the emulator.
    Archive,
    /// The container images with optimised programs, built and run.
    ImagesShipped,
    /// The release gate: every job that has not yet passed on this commit, or only the jobs that you also name.
    Release,
}

/// What every change must pass.
pub(crate) const FOR_EVERY_CHANGE: [Job; 6] =
    [Job::Product, Job::Lint, Job::Guards, Job::Aws, Job::Worker, Job::EdgesCompile];

/// What `cargo xtask test --hosts` runs.
pub(crate) const TESTS: [Job; 9] = [
    Job::Product,
    Job::Guards,
    Job::Aws,
    Job::AwsOperations,
    Job::Edges,
    Job::Images,
    Job::Long,
    Job::Clients,
    Job::Tools,
];

impl Job {
    /// Every job, without the groups.
    pub(super) fn each() -> impl Iterator<Item = Self> {
        Self::value_variants().iter().copied().filter(|job| !matches!(job, Self::All | Self::Release))
    }

    pub(super) fn name(self) -> String {
        self.to_possible_value().expect("no job is hidden").get_name().to_owned()
    }

    /// These jobs make optimised native builds, which take too long for `all`.
    pub(super) const fn is_release_only(self) -> bool {
        matches!(self, Self::Zips | Self::Archive | Self::ImagesShipped)
    }

    pub(super) fn is_selected_by(self, arguments: &[Self]) -> bool {
        arguments.contains(&self) || (arguments.contains(&Self::All) && !self.is_release_only())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_job_is_in_the_workflow_and_in_the_contributor_guide() {
        let workflow = include_str!("../../../.github/workflows/ci.yml");
        let page = include_str!("../../../CONTRIBUTING.md");
        for job in Job::each() {
            let name = job.name();
            assert!(workflow.contains(&format!("- {name}\n")), "{name} is not in the workflow");
            assert!(page.contains(&format!("| `{name}` |")), "{name} is not in CONTRIBUTING.md");
        }
    }

    #[test]
    fn all_omits_the_optimised_native_builds() {
        let omitted = Vec::from_iter(Job::each().filter(|job| !job.is_selected_by(&[Job::All])));
        assert_eq!(omitted, [Job::Zips, Job::Archive, Job::ImagesShipped]);
        assert!(Job::Zips.is_selected_by(&[Job::All, Job::Zips]));
    }
}
