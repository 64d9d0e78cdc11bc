//! Every adapter of the miner, with a mock of the API that the adapter calls.

pub(super) mod synchronous;

use sn17_test_support::services::{Role, Route, comfyui, fal, gradio, meshy, replicate, tripo};

pub(super) const ALL: &[Adapter] = &[
    synchronous::ENDPOINT,
    synchronous::COMMAND,
    synchronous::COG,
    synchronous::HUNYUAN3D,
    synchronous::NIM,
    synchronous::PAID_IMAGE,
    GRADIO,
    COMFYUI,
    PAID_COMFYUI,
    MESHY,
    TWO_STAGE,
    TRIPO,
    FAL,
    FAL_TEXT,
    REPLICATE,
];

const GRADIO: Adapter =
    Adapter::new("gradio", "--generator triposplat:{url}", gradio::TRIPOSPLAT).for_images();
const COMFYUI: Adapter = Adapter::new("comfyui", "--generator comfyui:workflow.json@{url}", comfyui::API)
    .with_file("workflow.json", WORKFLOW)
    .for_images();
/// A parked job stays queued, so the miner's checks look like polls and cannot end the outage.
const PAID_COMFYUI: Adapter = Adapter { name: "comfyui-paid", routes: comfyui::PAID_API, ..COMFYUI }
    .with_key("SN17_COMFY_KEY")
    .failing_at_most("queue", 7);
pub(super) const MESHY: Adapter = Adapter::new("meshy", "--generator meshy@{url}", meshy::TEXT_JOB)
    .with_key("MESHY_API_KEY")
    .with_job_gone();
/// Only for scenarios, because a task with views needs a generator that has already reported them.
pub(super) const MESHY_VIEWS: Adapter = Adapter { routes: meshy::VIEWS_JOB, ..MESHY }.for_images();
pub(super) const TWO_STAGE: Adapter =
    Adapter::new("two-stage", "--generator preset:meshy.json@{url}", meshy::API_V1)
        .with_file("meshy.json", include_str!("../../../../generator/presets/superseded/meshy-v1.json"))
        .with_key("MESHY_API_KEY");
const TRIPO: Adapter = Adapter::new("tripo", "--generator tripo@{url}", tripo::IMAGE_JOB)
    .with_key("TRIPO_API_KEY")
    .with_job_gone()
    .for_images();
const FAL: Adapter = Adapter::new("fal", "--generator fal:owner/model@{url}", fal::IMAGE_JOB)
    .with_key("FAL_KEY")
    .with_job_gone()
    .for_images();
pub(super) const FAL_TEXT: Adapter =
    Adapter::new("fal-text", FAL.options, fal::TEXT_JOB).with_key("FAL_KEY").with_job_gone().not_sampled();
pub(super) const REPLICATE: Adapter =
    Adapter::new("replicate", "--generator replicate:owner/model@{url}", replicate::API)
        .with_key("REPLICATE_API_TOKEN")
        .with_job_gone()
        .for_images();

const WORKFLOW: &str = r#"{
    "1": {"class_type": "LoadImage", "inputs": {"image": "example.png"}},
    "2": {"class_type": "TripoImageToModelNode", "inputs": {"image": ["1", 0], "seed": 0}},
    "3": {"class_type": "SaveGLB", "inputs": {"mesh": ["2", 0]}}
}"#;

pub(crate) struct Adapter {
    pub(super) name: &'static str,
    /// The miner's options, in which `{url}` stands for the mock service.
    pub(super) options: &'static str,
    /// The name and content of a file that the options refer to.
    pub(super) file: Option<(&'static str, &'static str)>,
    /// The environment variable that gets the API key.
    pub(super) key_variable: Option<&'static str>,
    pub(super) takes_images: bool,
    /// Whether the default sample of the table has rows of this adapter.
    pub(super) is_sampled: bool,
    /// Whether the preset has `job_gone`.
    pub(super) knows_deleted_jobs: bool,
    /// The most requests that a fault hits at a step where the mock cannot see that the miner has started over.
    pub(super) short_outage: Option<(&'static str, u32)>,
    /// In the order of a job's steps. A request for any other route fails the case.
    pub(super) routes: &'static [Route],
}

impl Adapter {
    const fn new(name: &'static str, options: &'static str, routes: &'static [Route]) -> Self {
        Self {
            name,
            options,
            file: None,
            key_variable: None,
            takes_images: false,
            is_sampled: true,
            knows_deleted_jobs: false,
            short_outage: None,
            routes,
        }
    }

    const fn with_file(self, name: &'static str, content: &'static str) -> Self {
        Self { file: Some((name, content)), ..self }
    }

    const fn with_key(self, variable: &'static str) -> Self {
        Self { key_variable: Some(variable), ..self }
    }

    const fn failing_at_most(self, step: &'static str, hits: u32) -> Self {
        Self { short_outage: Some((step, hits)), ..self }
    }

    const fn with_job_gone(self) -> Self {
        Self { knows_deleted_jobs: true, ..self }
    }

    const fn not_sampled(self) -> Self {
        Self { is_sampled: false, ..self }
    }

    const fn for_images(self) -> Self {
        Self { takes_images: true, ..self }
    }
}

pub(super) fn paid_calls(routes: &[Route]) -> usize {
    routes.iter().filter(|route| route.role == Role::Paid).count()
}
