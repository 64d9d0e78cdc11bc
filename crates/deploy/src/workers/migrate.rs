//! Keeps the meaning of the worker parameters that earlier releases have stored in a stack.

use crate::parameters::Parameters;

/// Up to 0.8.0, whose template had no `Bedrock`, `Worker=GPU` meant containers alone, perhaps with the image's own models. Such a
/// stack changes its way of scoring only if the operator names the workers. Returns a note for the operator.
pub(super) fn keep_function_off(parameters: &mut Parameters) -> anyhow::Result<Option<&'static str>> {
    let was_gpu_only =
        parameters.before().is_some_and(|before| before.get("Worker") == "GPU" && before.is_open("Bedrock"));
    if !was_gpu_only || parameters.set.contains_key("Worker") {
        return Ok(None);
    }
    parameters.name("Worker", "GPU-only".to_owned())?;
    Ok(Some(
        "the stack keeps scoring only in containers, as Worker=GPU-only; Worker=GPU adds the scoring function, so that clients \
         never wait for a GPU to start",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    #[test]
    fn a_released_gpu_stack_gains_the_function_only_on_request() {
        let worker = |present: &str, named| {
            let mut parameters = parameters(&format!("Worker=GPU WorkerImage=x {present}"), named).unwrap();
            keep_function_off(&mut parameters).unwrap();
            parameters.get("Worker")
        };
        assert_eq!(
            [worker("", ""), worker("", "Worker=GPU"), worker("Bedrock=false", "")],
            ["GPU-only", "GPU", "GPU"]
        );
    }
}
