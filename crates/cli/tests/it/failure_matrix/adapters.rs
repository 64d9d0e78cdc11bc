//! Every adapter of the miner, with a mock of the API that the adapter calls.

mod comfyui;
mod common;
pub(super) mod fal;
mod gradio;
pub(super) mod meshy;
mod replicate;
pub(super) mod synchronous;
mod tripo;

use super::route::Adapter;

pub(super) const ALL: &[Adapter] = &[
    synchronous::ENDPOINT,
    synchronous::COMMAND,
    synchronous::COG,
    synchronous::HUNYUAN3D,
    synchronous::NIM,
    synchronous::PAID_IMAGE,
    gradio::GRADIO,
    comfyui::FREE,
    comfyui::PAID,
    meshy::MESHY,
    meshy::TWO_STAGE,
    tripo::TRIPO,
    fal::FAL,
    fal::FAL_TEXT,
    replicate::REPLICATE,
];
