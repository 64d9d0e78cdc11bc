//! Half floats, for which PLY has no name: tools declare them as integers of 16 bits.

use super::scalar::Scalar;

/// What the names of a splat's numbers begin with, group by group. Colours from 0 to 65535 are none of them.
const GROUPS: [&str; 4] = ["scale_", "rot_", "f_dc_", "f_rest_"];
/// The names of its other numbers.
const SINGLE: [&str; 5] = ["x", "y", "z", "opacity", "filter_3D"];

/// Finds the properties that hold half floats. Logarithms, quaternions and harmonics are negative as often as not, so none
/// of these groups can consist of unsigned integers. If the sizes have 16 bits, all that has 16 bits is a half float.
pub(super) fn mark(properties: &mut [(String, Scalar)]) {
    let consists_of = |group: &str, scalars: &[Scalar]| {
        let mut members = properties.iter().filter(|(name, _)| name.starts_with(group)).peekable();
        members.peek().is_some() && members.all(|(_, scalar)| scalars.contains(scalar))
    };
    let are_all = consists_of(GROUPS[0], &[Scalar::U16, Scalar::I16]);
    let halves: Vec<&str> = GROUPS.into_iter().filter(|group| consists_of(group, &[Scalar::U16])).collect();
    for (name, scalar) in properties {
        let is_number = SINGLE.contains(&name.as_str()) || GROUPS.iter().any(|group| name.starts_with(group));
        if matches!(scalar, Scalar::U16 | Scalar::I16)
            && (are_all && is_number || halves.iter().any(|group| name.starts_with(group)))
        {
            *scalar = Scalar::F16;
        }
    }
}
