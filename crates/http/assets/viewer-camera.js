// The viewer's camera. It circles around a point, with the angles, distances and lens of `sn17 render`.

/** @typedef {[number, number, number]} Vector */

/** The view of the network's front pictures. */
const FRONT = { azimuth: 24, elevation: -15, distance: 2.5 };

const DISTANCE_MIN = 0.3;
const DISTANCE_MAX = 10;

/** Measured in shorter edges of the picture. Along such an edge, the field of view is 49.1 degrees. */
export const FOCAL_LENGTH = 0.5 / Math.tan(radians(49.1 / 2));

export class Camera {
    /** Degrees from the front (+z) towards the right side (+x). */
    azimuth = FRONT.azimuth;
    /** Degrees. If negative, the camera is above the object. */
    elevation = FRONT.elevation;
    /** From the point that the camera looks at. The object's largest edge is 1.5. */
    distance = FRONT.distance;
    /** @type {Vector} */
    target = [0, 0, 0];
    /** @type {Vector} */
    objectMiddle = [0, 0, 0];

    /** Goes back to the first view, which looks at the origin as the scoring does. */
    reset() {
        Object.assign(this, FRONT, { target: [0, 0, 0] });
    }

    /** Shows the whole object from the same side, also if it is not around the origin. */
    frame() {
        this.target = this.objectMiddle;
        this.distance = FRONT.distance;
    }

    /**
     * @param {number} azimuth degrees to add
     * @param {number} elevation degrees to add
     */
    turn(azimuth, elevation) {
        this.azimuth = (this.azimuth + azimuth + 360) % 360;
        this.elevation = clamp(this.elevation + elevation, -90, 90);
    }

    /** @param {number} factor by which the distance changes */
    zoom(factor) {
        this.distance = clamp(this.distance * factor, DISTANCE_MIN, DISTANCE_MAX);
    }

    /**
     * Moves the object within the picture.
     *
     * @param {number} x to the right, in shorter edges of the picture
     * @param {number} y down, likewise
     */
    move(x, y) {
        const { right, down } = this.axes();
        const edge = this.distance / FOCAL_LENGTH;
        /** @param {0 | 1 | 2} axis */
        const moved = (axis) => this.target[axis] - edge * (x * right[axis] + y * down[axis]);
        this.target = [moved(0), moved(1), moved(2)];
    }

    /** The directions right, down and forward, each followed by the distance of the origin along it. */
    matrix() {
        const { right, down, forward } = this.axes();
        const [x, y, z] = [dot(right, this.target), dot(down, this.target), dot(forward, this.target)];
        return [...right, -x, ...down, -y, ...forward, this.distance - z];
    }

    /**
     * @returns {{ right: Vector, down: Vector, forward: Vector }}
     */
    axes() {
        const [azimuth, elevation] = [radians(this.azimuth), radians(this.elevation)];
        const [sinA, cosA] = [Math.sin(azimuth), Math.cos(azimuth)];
        const [sinE, cosE] = [Math.sin(elevation), Math.cos(elevation)];
        return {
            right: [cosA, 0, -sinA],
            down: [-sinE * sinA, -cosE, -sinE * cosA],
            forward: [-cosE * sinA, sinE, -cosE * cosA],
        };
    }
}

/** @param {number} degrees */
function radians(degrees) {
    return (degrees * Math.PI) / 180;
}

/**
 * @param {number} value
 * @param {number} low
 * @param {number} high
 */
function clamp(value, low, high) {
    return Math.min(Math.max(value, low), high);
}

/**
 * @param {Vector} a
 * @param {Vector} b
 */
export function dot(a, b) {
    return a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
}
