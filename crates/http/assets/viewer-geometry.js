// Converts a glTF primitive to indexed triangles in world space.

/** @typedef {import("./viewer-glb.js").Glb} Glb */
/** @typedef {import("./viewer-camera.js").Vector} Vector */
/**
 * @typedef {object} Geometry
 * @property {Uint32Array} indices three per triangle, counter-clockwise from the front
 * @property {Float32Array} positions three per vertex
 * @property {Float32Array} [normals] three per vertex
 * @property {Float32Array} [tangents] four per vertex
 * @property {Float32Array} [colors] four per vertex
 * @property {(Float32Array | undefined)[]} uvs two per vertex, for each of the material's UV sets
 */
/** `normalAxes` keeps normals perpendicular under a non-uniform scale. @typedef {{ axes: Vector[], normalAxes: Vector[], origin: Vector, isMirrored: boolean }} Transform */

const TRIANGLES = 4;
const TRIANGLE_STRIP = 5;
const TRIANGLE_FAN = 6;
/** @type {Vector} */
const ZERO = [0, 0, 0];

/** Points and lines have no triangles. @type {(glb: Glb, primitive: any) => number} */
export function triangleCount(glb, { indices, attributes, mode = TRIANGLES }) {
    if (mode < TRIANGLES || attributes.POSITION === undefined) {
        return 0;
    }
    const { count } = glb.json.accessors[indices ?? attributes.POSITION];
    return mode === TRIANGLES ? Math.floor(count / 3) : count - 2;
}

/** @type {(glb: Glb, primitive: any, node: number, uvSets: number[]) => Geometry} */
export function readGeometry(glb, primitive, node, uvSets) {
    const { indices, vertices } = readTriangles(glb, primitive);
    /** @type {(name: string, width: number) => Float32Array | undefined} */
    function attribute(name, width) {
        const accessor = glb.accessor(primitive.attributes[name]);
        if (!accessor) {
            return undefined;
        }
        const values = new Float32Array(width * vertices.length);
        for (let at = 0; at < values.length; at++) {
            values[at] = accessor.read(vertices[Math.floor(at / width)] ?? 0, at % width);
        }
        return values;
    }
    const positions = attribute("POSITION", 3) ?? new Float32Array();
    const normals = attribute("NORMAL", 3);
    const tangents = normals && attribute("TANGENT", 4);
    const transformAt = vertexTransforms(glb, primitive, node);
    for (const [index, vertex] of vertices.entries()) {
        const { axes, normalAxes, origin, isMirrored } = transformAt(vertex);
        positions.set(combine(axes, vectorAt(positions, 3 * index), origin), 3 * index);
        normals?.set(unit(combine(normalAxes, vectorAt(normals, 3 * index))), 3 * index);
        if (tangents) {
            tangents.set(unit(combine(axes, vectorAt(tangents, 4 * index))), 4 * index);
            tangents[4 * index + 3] = (tangents[4 * index + 3] ?? 1) * (isMirrored ? -1 : 1);
        }
    }
    if (transformAt(vertices[0] ?? 0).isMirrored) {
        indices.reverse();
    }
    const uvs = uvSets.map((set) => attribute(`TEXCOORD_${set}`, 2));
    return { indices, positions, normals, tangents, colors: attribute("COLOR_0", 4), uvs };
}

/**
 * Lists the vertices that the triangles use, and numbers them from 0. Many primitives may share one large accessor.
 * @type {(glb: Glb, primitive: any) => { indices: Uint32Array, vertices: number[] }}
 */
function readTriangles(glb, primitive) {
    const source = glb.accessor(primitive.indices);
    const numbers = new Uint32Array(glb.accessor(primitive.attributes.POSITION)?.count ?? 0);
    const indices = new Uint32Array(3 * triangleCount(glb, primitive));
    /** @type {number[]} */
    const vertices = [];
    for (let corner = 0; corner < indices.length; corner++) {
        const element = elementOf(primitive.mode, Math.floor(corner / 3), corner % 3);
        const vertex = source ? source.read(element, 0) : element;
        if (!(vertex < numbers.length)) {
            throw new Error("The mesh has an index without a vertex.");
        }
        numbers[vertex] ||= vertices.push(vertex);
        indices[corner] = (numbers[vertex] ?? 1) - 1;
    }
    return { indices, vertices };
}

/** @type {(mode: number | undefined, triangle: number, corner: number) => number} */
function elementOf(mode, triangle, corner) {
    if (mode === TRIANGLE_STRIP) {
        return triangle + (triangle % 2 === 0 ? corner : 2 - corner);
    }
    if (mode === TRIANGLE_FAN) {
        return corner === 0 ? 0 : triangle + corner;
    }
    return 3 * triangle + corner;
}

/** A skinned vertex follows its joints and ignores its node. @type {(glb: Glb, primitive: any, node: number) => (vertex: number) => Transform} */
function vertexTransforms(glb, { attributes }, node) {
    const { skin } = glb.json.nodes[node];
    const influences = [0, 1].flatMap((set) => {
        const joints = glb.accessor(attributes[`JOINTS_${set}`]);
        const weights = glb.accessor(attributes[`WEIGHTS_${set}`]);
        return joints && weights ? [{ joints, weights }] : [];
    });
    const rigid = transformOf(glb.worldMatrix(node).toFloat64Array());
    if (skin === undefined || influences.length === 0) {
        return () => rigid;
    }
    const matrices = glb.jointMatrices(skin);
    const blended = new Float64Array(16);
    return (vertex) => {
        blended.fill(0);
        for (const { joints, weights } of influences) {
            for (let slot = 0; slot < 4; slot++) {
                const weight = weights.read(vertex, slot);
                const matrix = matrices?.[joints.read(vertex, slot)];
                for (let cell = 0; matrix && weight > 0 && cell < 16; cell++) {
                    blended[cell] = (blended[cell] ?? 0) + weight * (matrix[cell] ?? 0);
                }
            }
        }
        const totalWeight = blended[15];
        return totalWeight ? transformOf(blended.map((cell) => cell / totalWeight)) : rigid;
    };
}

/** @type {(matrix: Float64Array) => Transform} */
function transformOf(matrix) {
    const x = vectorAt(matrix, 0);
    const y = vectorAt(matrix, 4);
    const z = vectorAt(matrix, 8);
    const side = cross(y, z);
    const isMirrored = x[0] * side[0] + x[1] * side[1] + x[2] * side[2] < 0;
    const normalAxes = isMirrored
        ? [cross(z, y), cross(x, z), cross(y, x)]
        : [side, cross(z, x), cross(x, y)];
    return { axes: [x, y, z], normalAxes, origin: vectorAt(matrix, 12), isMirrored };
}

/** @type {(values: Float32Array | Float64Array, at: number) => Vector} */
function vectorAt(values, at) {
    return [values[at] ?? 0, values[at + 1] ?? 0, values[at + 2] ?? 0];
}

/** @type {(axes: Vector[], factors: Vector, origin?: Vector) => Vector} */
function combine([a = ZERO, b = ZERO, c = ZERO], [x, y, z], origin = ZERO) {
    return [
        origin[0] + x * a[0] + y * b[0] + z * c[0],
        origin[1] + x * a[1] + y * b[1] + z * c[1],
        origin[2] + x * a[2] + y * b[2] + z * c[2],
    ];
}

/** @type {(a: Vector, b: Vector) => Vector} */
function cross(a, b) {
    return [a[1] * b[2] - a[2] * b[1], a[2] * b[0] - a[0] * b[2], a[0] * b[1] - a[1] * b[0]];
}

/** @type {(vector: Vector) => Vector} */
function unit([x, y, z]) {
    const length = Math.sqrt(x * x + y * y + z * z) || 1;
    return [x / length, y / length, z / length];
}

/** Centres parts on the origin, and scales their longest side to `size`. @type {(parts: Geometry[], size: number) => void} */
export function fit(parts, size) {
    const extents = [0, 1, 2].map((axis) => extentOf(parts, axis));
    const factor = size / Math.max(...extents.map(({ low, high }) => high - low));
    if (!(factor > 0 && factor < Infinity)) {
        throw new Error("The mesh has no size, or is infinitely large.");
    }
    const middles = extents.map(({ low, high }) => (low + high) / 2);
    place(parts, middles, factor);
}

/** Subtracts `offset` from each position, and then multiplies it. @type {(parts: Geometry[], offset: number[], factor: number) => void} */
export function place(parts, offset, factor) {
    for (const { positions } of parts) {
        for (let at = 0; at < positions.length; at++) {
            positions[at] = ((positions[at] ?? 0) - (offset[at % 3] ?? 0)) * factor;
        }
    }
}

/** @type {(parts: Geometry[], axis: number) => { low: number, high: number }} */
function extentOf(parts, axis) {
    let low = Infinity;
    let high = -Infinity;
    for (const { positions } of parts) {
        for (let at = axis; at < positions.length; at += 3) {
            low = Math.min(low, positions[at] ?? 0);
            high = Math.max(high, positions[at] ?? 0);
        }
    }
    return { low, high };
}
