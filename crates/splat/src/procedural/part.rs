//! Solids with a paint, placed in an object. `part::*` is the vocabulary in which the things are described.

use std::f32::consts::TAU;

use super::{
    paint::Paint,
    plate::Plate,
    solids::Solid,
    tube::Tube,
    turned::Turned,
    vector::{add, dot, length, minus, times, unit},
};

/// A quarter of a full turn, in radians.
pub(super) const QUARTER: f32 = TAU / 4.0;

/// A solid with a paint, placed in the object.
#[derive(Clone, Debug)]
pub(super) struct Part {
    solid: Solid,
    pub(super) paint: Paint,
    /// Factors by which the solid is stretched along its own axes.
    stretch: [f32; 3],
    /// Where the solid's own axes point to, after stretching.
    axes: [[f32; 3]; 3],
    center: [f32; 3],
    /// Half the edges of a box that holds the solid before it is stretched.
    reach: [f32; 3],
    /// Radius of a ball around the centre that holds the part.
    radius: f32,
}

/// A point on a part's surface.
pub(super) struct Spot {
    pub(super) position: [f32; 3],
    pub(super) normal: [f32; 3],
    /// The same point as the part's texture sees it: before the part was turned and placed.
    pub(super) local: [f32; 3],
    /// The distance to the next points, as a share of the distance where the part is stretched most.
    pub(super) distance: f32,
}

impl Part {
    fn new(solid: Solid, center: [f32; 3], paint: Paint) -> Self {
        let reach = solid.reach();
        let axes = [[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]];
        Self { solid, paint, stretch: [1.0; 3], axes, center, reach, radius: length(reach) }
    }

    /// Stretches the part along its own axes.
    pub(super) fn stretch(mut self, factors: [f32; 3]) -> Self {
        self.stretch = [0, 1, 2].map(|axis| self.stretch[axis] * factors[axis]);
        self.radius = length([0, 1, 2].map(|axis| self.reach[axis] * self.stretch[axis]));
        self
    }

    /// Turns the part around its centre: from the X axis towards the Y axis, in radians.
    pub(super) fn tilt(self, radians: f32) -> Self {
        self.turn(radians, 0, 1)
    }

    /// Turns the part around its centre: from the Y axis towards the Z axis, that is, forwards.
    pub(super) fn lean(self, radians: f32) -> Self {
        self.turn(radians, 1, 2)
    }

    /// Turns the part around its centre: from the Z axis towards the X axis.
    pub(super) fn spin(self, radians: f32) -> Self {
        self.turn(radians, 2, 0)
    }

    pub(super) fn by(mut self, way: [f32; 3]) -> Self {
        self.center = add(self.center, way);
        self
    }

    /// Carries the part around the object's Y axis, from the Z axis towards the X axis.
    pub(super) fn orbit(mut self, radians: f32) -> Self {
        self.center = turned(self.center, radians, 2, 0);
        self.spin(radians)
    }

    /// Carries the part forwards around the object's X axis, from the Y axis towards the Z axis.
    pub(super) fn swing(mut self, radians: f32) -> Self {
        self.center = turned(self.center, radians, 1, 2);
        self.lean(radians)
    }

    /// Carries the part around the object's Z axis, from the X axis towards the Y axis.
    pub(super) fn swing_side(mut self, radians: f32) -> Self {
        self.center = turned(self.center, radians, 0, 1);
        self.tilt(radians)
    }

    fn turn(mut self, radians: f32, from: usize, to: usize) -> Self {
        self.axes = self.axes.map(|axis| turned(axis, radians, from, to));
        self
    }

    /// The part and its mirror image on the other side, left and right.
    pub(super) fn pair(self) -> [Self; 2] {
        let mut other = self.clone();
        other.center[0] = -other.center[0];
        other.axes.iter_mut().for_each(|axis| axis[0] = -axis[0]);
        [self, other]
    }

    /// The part and its mirror image, front and back.
    pub(super) fn front_and_back(self) -> [Self; 2] {
        let mut other = self.clone();
        other.center[2] = -other.center[2];
        other.axes.iter_mut().for_each(|axis| axis[2] = -axis[2]);
        [self, other]
    }

    /// The part in four corners.
    pub(super) fn corners(self) -> impl Iterator<Item = Self> {
        self.pair().into_iter().flat_map(Self::front_and_back)
    }

    /// This many copies of the part, evenly spread around the object's Y axis.
    pub(super) fn around(self, count: u8) -> impl Iterator<Item = Self> {
        (0..count).map(move |number| self.clone().orbit(TAU * f32::from(number) / f32::from(count)))
    }

    /// Radius of a ball that holds the part.
    pub(super) fn radius(&self) -> f32 {
        self.radius
    }

    /// Whether the parts may touch.
    pub(super) fn touches(&self, other: &Self) -> bool {
        length(minus(self.center, other.center)) < self.radius + other.radius
    }

    /// Area of the surface if it were stretched everywhere as much as it is at most.
    pub(super) fn area_max(&self) -> f32 {
        self.solid.area() * self.growth_max()
    }

    fn growth_max(&self) -> f32 {
        let [x, y, z] = self.stretch;
        (x * y).max(y * z).max(z * x)
    }

    /// The point at two numbers from 0 to 1. Evenly spread numbers give evenly spread points, as far as the part is
    /// evenly stretched.
    pub(super) fn at(&self, spread: [f32; 2]) -> Spot {
        let [place, normal] = self.solid.at(spread);
        let [x, y, z] = self.stretch;
        let grown = [normal[0] * y * z, normal[1] * z * x, normal[2] * x * y];
        let local = [place[0] * x, place[1] * y, place[2] * z];
        Spot {
            position: add(self.center, self.turned(local)),
            normal: unit(self.turned(grown)),
            local,
            distance: (length(grown) / self.growth_max()).sqrt(),
        }
    }

    fn turned(&self, [x, y, z]: [f32; 3]) -> [f32; 3] {
        let [first, second, third] = self.axes;
        add(add(times(first, x), times(second, y)), times(third, z))
    }

    /// Whether a point is inside the part.
    pub(super) fn contains(&self, point: [f32; 3]) -> bool {
        let way = minus(point, self.center);
        if dot(way, way) > self.radius * self.radius {
            return false;
        }
        let local = [0, 1, 2].map(|axis| dot(way, self.axes[axis]) / self.stretch[axis]);
        (0..3).all(|axis| local[axis].abs() < self.reach[axis]) && self.solid.contains(local)
    }
}

fn turned(mut vector: [f32; 3], radians: f32, from: usize, to: usize) -> [f32; 3] {
    let (sin, cos) = (libm::sinf(radians), libm::cosf(radians));
    (vector[from], vector[to]) =
        (cos * vector[from] - sin * vector[to], sin * vector[from] + cos * vector[to]);
    vector
}

/// An ellipsoid with these radii.
pub(super) fn ball(radii: [f32; 3], center: [f32; 3], paint: Paint) -> Part {
    Part::new(Solid::Ball, center, paint).stretch(radii)
}

/// A box with these half edges, slightly rounded.
pub(super) fn block(half: [f32; 3], center: [f32; 3], paint: Paint) -> Part {
    let thin = half[0].min(half[1]).min(half[2]);
    rounded(half, (thin * 0.35).min(0.015), center, paint)
}

/// A box with these half edges, whose edges are rounded with this radius.
pub(super) fn rounded(half: [f32; 3], round: f32, center: [f32; 3], paint: Paint) -> Part {
    Part::new(Solid::Block(half, round), center, paint.grain_along(half))
}

/// A cylinder or a cone cut off, standing.
pub(super) fn column(low: f32, high: f32, half_height: f32, center: [f32; 3], paint: Paint) -> Part {
    lathe(&[[low, -half_height], [high, half_height]], center, paint)
}

/// A disc or a wheel that stands, with its flat sides towards the left and the right.
pub(super) fn wheel(radius: f32, half_width: f32, center: [f32; 3], paint: Paint) -> Part {
    column(radius, radius, half_width, center, paint).tilt(QUARTER)
}

/// A disc or a wheel that stands, with its flat sides towards the front and the back.
pub(super) fn disc(radius: f32, half_width: f32, center: [f32; 3], paint: Paint) -> Part {
    column(radius, radius, half_width, center, paint).lean(QUARTER)
}

/// An outline of straight lines turned around the Y axis: (radius, height), from the bottom around the outside.
pub(super) fn lathe(outline: &[[f32; 2]], center: [f32; 3], paint: Paint) -> Part {
    Part::new(Solid::Turned(Turned::sharp(outline)), center, paint)
}

/// A smooth outline turned around the Y axis, like [`lathe`]; a point given twice is a corner.
pub(super) fn pot(outline: &[[f32; 2]], center: [f32; 3], paint: Paint) -> Part {
    Part::new(Solid::Turned(Turned::smooth(outline)), center, paint)
}

/// A ring that lies flat.
pub(super) fn ring(radius: f32, thickness: f32, center: [f32; 3], paint: Paint) -> Part {
    Part::new(Solid::Turned(Turned::ring(radius, thickness)), center, paint)
}

/// A straight rod with round ends.
pub(super) fn rod(radius: f32, from: [f32; 3], to: [f32; 3], paint: Paint) -> Part {
    tube(&[[from[0], from[1], from[2], radius], [to[0], to[1], to[2], radius]], paint)
}

/// A bent tube through the points [x, y, z, radius], with round ends.
pub(super) fn tube(points: &[[f32; 4]], paint: Paint) -> Part {
    // Its own centre is in its middle, so that it can be turned and is quickly passed over where it is not.
    let middle = [0, 1, 2].map(|axis| {
        let (low, high) = points
            .iter()
            .fold((f32::MAX, f32::MIN), |(low, high), point| (low.min(point[axis]), high.max(point[axis])));
        (low + high) / 2.0
    });
    let local: Vec<[f32; 4]> =
        points.iter().map(|[x, y, z, r]| [x - middle[0], y - middle[1], z - middle[2], *r]).collect();
    Part::new(Solid::Tube(Tube::new(&local)), middle, paint)
}

/// An outline of straight lines in the XY plane, with half its thickness and the width of its rounded rim.
pub(super) fn plate(outline: &[[f32; 2]], half: f32, round: f32, center: [f32; 3], paint: Paint) -> Part {
    Part::new(Solid::Plate(Plate::sharp(outline, half, round)), center, paint)
}

/// A smooth outline in the XY plane, like [`plate`].
pub(super) fn pad(outline: &[[f32; 2]], half: f32, round: f32, center: [f32; 3], paint: Paint) -> Part {
    Part::new(Solid::Plate(Plate::smooth(outline, half, round)), center, paint)
}
