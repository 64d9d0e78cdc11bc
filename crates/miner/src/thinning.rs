//! Tells a task's client that its object was thinned to fit a size limit.

use sn17_generator::Generator;
use sn17_wire::v1::Warning;

const CODE: &str = "splats_thinned";

/// An object as its generator made it.
pub(crate) struct FullObject<'a> {
    pub(crate) generator: &'a Generator,
    pub(crate) task_id: &'a str,
    pub(crate) spz: &'a [u8],
    pub(crate) has_source_mesh: bool,
}

impl FullObject<'_> {
    /// Adds or replaces the warning if `submitted` is not the full object. Paid splats are kept in full.
    pub(crate) fn warn_if_thinned(&self, submitted: &[u8], warnings: &mut Vec<Warning>) {
        if submitted == self.spz {
            return;
        }
        let [before, after] =
            [self.spz, submitted].map(|spz| sn17_splat::inspect(spz).map_or(0, |info| info.splats));
        let mut message =
            format!("the splat was thinned from {before} to {after} splats to fit the upload limit");
        if self.has_source_mesh {
            message.push_str("; the source mesh is not thinned");
        } else if self.generator.is_paid() {
            message = format!("{message}; {}", self.generator.keep_file(self.task_id, self.spz));
        }
        warnings.retain(|warning| warning.code != CODE);
        warnings.push(Warning::new(CODE, message));
    }
}
