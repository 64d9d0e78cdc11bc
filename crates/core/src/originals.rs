//! Rules for an *original*: a generator's own mesh, which its miner sends after the splat. It earns nothing.

/// Maximum size of an original.
pub const BYTES_MAX: u64 = 256 << 20;
/// How long a miner has for the upload, in seconds. In a competition, clients stop waiting this long after the task's end.
pub const WITHIN_SECS: u32 = 600;
/// The least intersection over union of the outlines of mesh and splat.
const OVERLAP_MIN: f32 = 0.8;
/// The largest mean difference of their colours, where black to white is 1.
const COLOUR_DIFFERENCE_MAX: f32 = 0.1;

/// Whether a mesh looks like the splat that was scored. The error is for its miner.
pub fn check_likeness(overlap: f32, colour_difference: f32) -> Result<(), String> {
    if overlap.is_nan() || overlap < OVERLAP_MIN {
        return Err(format!(
            "it does not have the shape of the splat (outlines overlap by {overlap:.2}, at least {OVERLAP_MIN} is needed); send the mesh that the splat was made of, with y up"
        ));
    }
    if colour_difference > COLOUR_DIFFERENCE_MAX {
        return Err(format!(
            "it does not have the colours of the splat (they differ by {colour_difference:.2}, at most {COLOUR_DIFFERENCE_MAX} is allowed); send it with its materials"
        ));
    }
    Ok(())
}
