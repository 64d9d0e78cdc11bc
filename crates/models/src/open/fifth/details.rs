//! The limits by which the fifth edition ranks results. `pairs.json` lists the objects that the limits were chosen on.

use sn17_score::details::Details;

const SETTINGS: &str = "surface table tabletop desk counter countertop shelf floor ground wall sky studio room scene setting \
    environment landscape field meadow forest street plane canvas void light";

/// `cargo xtask quality details --training` chooses the weight, and `quality generated --training` the limit for warnings.
pub(super) fn rules() -> Details {
    Details { weight: 4.0, doubtful_below: 0.5, settings: SETTINGS.to_owned() }
}
