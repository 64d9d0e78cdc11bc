//! Where the nodes of a scene place splats.

use sn17_splat::Splats;

/// Share by which numbers may differ that ought to be the same.
const SAME: f64 = 1e-12;

/// A position, and the three axes around it as columns: turned, scaled or even skewed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Transform {
    axes: [[f64; 3]; 3],
    origin: [f64; 3],
}

impl Transform {
    pub(super) const NONE: Self =
        Self { axes: [[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]], origin: [0.0; 3] };
    /// From SPZ's axes (right, up, back) to glTF's (left, up, front).
    pub(super) const TURNED_AROUND: Self =
        Self { axes: [[-1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, -1.0]], origin: [0.0; 3] };

    /// A matrix, column by column.
    pub(super) const fn of_matrix([a, b, c, _, d, e, f, _, g, h, i, _, x, y, z, _]: [f64; 16]) -> Self {
        Self { axes: [[a, b, c], [d, e, f], [g, h, i]], origin: [x, y, z] }
    }

    pub(super) fn of_parts(origin: [f64; 3], [x, y, z, w]: [f64; 4], scale: [f64; 3]) -> Self {
        let mut axes = turned([w, x, y, z]);
        for (axis, scale) in axes.iter_mut().zip(scale) {
            *axis = axis.map(|part| part * scale);
        }
        Self { axes, origin }
    }

    /// This transform, applied after another one.
    pub(super) fn after(&self, first: &Self) -> Self {
        let moved = self.turn(first.origin);
        Self {
            axes: first.axes.map(|axis| self.turn(axis)),
            origin: [0, 1, 2].map(|part| moved[part] + self.origin[part]),
        }
    }

    fn turn(&self, [x, y, z]: [f64; 3]) -> [f64; 3] {
        let [a, b, c] = self.axes;
        [0, 1, 2].map(|part| a[part] * x + b[part] * y + c[part] * z)
    }

    /// Places splats. Where they are turned, their harmonics above degree 0 are left out: they would have to be turned too,
    /// and scoring ignores them.
    pub(super) fn apply(&self, splats: &mut Splats) {
        if *self == Self::NONE {
            return;
        }
        let [[a, p, q], [r, b, s], [t, u, c]] = self.axes;
        let is_scaled_alone = [p, q, r, s, t, u].iter().all(|part| *part == 0.0)
            && a > 0.0
            && (a - b).abs().max((b - c).abs()) <= SAME * a;
        if !is_scaled_alone {
            (splats.sh, splats.sh_degree) = (Vec::new(), 0);
        }
        for splat in 0..splats.len() {
            let moved = self.turn(splats.positions[splat].map(f64::from));
            splats.positions[splat] = [0, 1, 2].map(|part| narrow(moved[part] + self.origin[part]));
            let own = turned(splats.rotations[splat].map(f64::from));
            // Without any thickness a splat would have no direction.
            let sizes = splats.scales[splat].map(|size| f64::from(size).exp().max(1e-30));
            let axes = [0, 1, 2].map(|axis| self.turn(own[axis].map(|part| part * sizes[axis])));
            let (axes, sizes) = principal_axes(axes);
            splats.scales[splat] = sizes.map(|size| narrow(size.ln()));
            splats.rotations[splat] = quaternion(axes).map(narrow);
        }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "splats are f32; what is beyond becomes infinite")]
pub(crate) fn narrow(number: f64) -> f32 {
    number as f32
}

fn dot(a: [f64; 3], b: [f64; 3]) -> f64 {
    a[0] * b[0] + a[1] * b[1] + a[2] * b[2]
}

/// The axes that a quaternion (w, x, y, z) turns the usual ones to.
fn turned(quaternion: [f64; 4]) -> [[f64; 3]; 3] {
    let length = quaternion.iter().map(|part| part * part).sum::<f64>().sqrt();
    let [w, x, y, z] = quaternion.map(|part| part / length);
    [
        [1.0 - 2.0 * (y * y + z * z), 2.0 * (x * y + w * z), 2.0 * (x * z - w * y)],
        [2.0 * (x * y - w * z), 1.0 - 2.0 * (x * x + z * z), 2.0 * (y * z + w * x)],
        [2.0 * (x * z + w * y), 2.0 * (y * z - w * x), 1.0 - 2.0 * (x * x + y * y)],
    ]
}

/// The principal axes of an ellipsoid, of length 1, and its sizes along them. It is given by any three conjugate half axes,
/// which are turned into each other pair by pair until they are at right angles (Hestenes 1958).
pub(crate) fn principal_axes(mut axes: [[f64; 3]; 3]) -> ([[f64; 3]; 3], [f64; 3]) {
    const ROUNDS_MAX: usize = 12;
    for _ in 0..ROUNDS_MAX {
        let mut is_done = true;
        for (one, other) in [(0, 1), (0, 2), (1, 2)] {
            let (a, b) = (axes[one], axes[other]);
            let (square_a, square_b, both) = (dot(a, a), dot(b, b), dot(a, b));
            if both.abs() <= SAME * (square_a * square_b).sqrt() || !both.is_finite() {
                continue;
            }
            is_done = false;
            let ratio = (square_b - square_a) / (2.0 * both);
            let tangent = ratio.signum() / (ratio.abs() + ratio.hypot(1.0));
            let cosine = 1.0 / tangent.hypot(1.0);
            let sine = cosine * tangent;
            axes[one] = [0, 1, 2].map(|part| cosine * a[part] - sine * b[part]);
            axes[other] = [0, 1, 2].map(|part| sine * a[part] + cosine * b[part]);
        }
        if is_done {
            break;
        }
    }
    let sizes = axes.map(|axis| dot(axis, axis).sqrt());
    ([0, 1, 2].map(|axis| axes[axis].map(|part| part / sizes[axis])), sizes)
}

/// The quaternion (w, x, y, z) that turns the usual axes to these. If they are mirrored, the third points the other way, which
/// is the same for an ellipsoid.
pub(crate) fn quaternion([x, y, _]: [[f64; 3]; 3]) -> [f64; 4] {
    let z = [x[1] * y[2] - x[2] * y[1], x[2] * y[0] - x[0] * y[2], x[0] * y[1] - x[1] * y[0]];
    // Four times the square of each part. The others follow from the largest without loss.
    let squares = [
        1.0 + x[0] + y[1] + z[2],
        1.0 + x[0] - y[1] - z[2],
        1.0 - x[0] + y[1] - z[2],
        1.0 - x[0] - y[1] + z[2],
    ];
    let largest = (0..4).fold(0, |best, part| if squares[part] > squares[best] { part } else { best });
    let parts = match largest {
        0 => [squares[0], y[2] - z[1], z[0] - x[2], x[1] - y[0]],
        1 => [y[2] - z[1], squares[1], x[1] + y[0], z[0] + x[2]],
        2 => [z[0] - x[2], x[1] + y[0], squares[2], y[2] + z[1]],
        _ => [x[1] - y[0], z[0] + x[2], y[2] + z[1], squares[3]],
    };
    let length = parts.iter().map(|part| part * part).sum::<f64>().sqrt();
    parts.map(|part| part / length)
}
