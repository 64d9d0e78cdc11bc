//! The limits by which the fifth edition ranks results. `pairs.json` lists the objects that the limits were chosen on.

use sn17_score::details::Details;

/// `cargo xtask quality details --training` chooses the weight, and `quality generated --training` the limit for warnings.
pub(super) const DETAILS: Details = Details { weight: 4.0, doubtful_below: 0.5 };
