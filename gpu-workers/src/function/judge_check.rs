//! Asks the vision model one question with the function's own permissions, for the smoke test of a deployment.

use serde_json::{Value, json};
use sn17_app::{Judge, JudgeError, LoadedPrompt, Question};
use sn17_render::{BBOX_DEFAULT, Camera, RenderBudget, WHITE};
use sn17_splat::procedural::{self, Quality};

const PROMPT: &str = "a red wooden robot";
const IMAGE_SIZE_PX: u32 = 256;

/// The model's error, or `null`, under the model's name. Empty if the day's budget allows no question.
pub(super) async fn check(judge: &dyn Judge, model: &str) -> anyhow::Result<Value> {
    let [first, second] = [image(PROMPT)?.into(), image("a blue ceramic teapot")?.into()];
    let question = Question { prompt: LoadedPrompt::Text(PROMPT.to_owned()), first, second, seed: 0 };
    Ok(match judge.ask(&question).await {
        Ok(_) => json!({ model: null }),
        Err(JudgeError::Throttled { reason, .. }) if reason == sn17_llm::BUDGET_USED_UP => json!({}),
        Err(error) => json!({ model: error.to_string() }),
    })
}

fn image(prompt: &str) -> anyhow::Result<Vec<u8>> {
    let scene = sn17_render::normalise(&procedural::object(prompt, Quality::Intact, 0), BBOX_DEFAULT)?;
    let camera = Camera::orbit(30.0, -15.0, 2.5, IMAGE_SIZE_PX);
    Ok(sn17_render::render(&scene, &camera, WHITE, &RenderBudget::default())?.to_png()?)
}
