// Reads the triangles and base colours of a GLB file. It follows no address in the file.

import { CORNER_FLOATS, LAYOUT } from "./viewer-mesh.js";

/** @typedef {import("./viewer-mesh.js").Part} Part */
/** @typedef {import("./viewer-mesh.js").Mesh} Mesh */
/** @typedef {(index: number, component: number) => number} Accessor */

export const TRIANGLES_MAX = 1_000_000;
export const TEXTURES_MAX = 32;
/** Every device with WebGL 2 takes this side, and phones have little memory. */
const TEXTURE_PX_MAX = 2048;

const TRIANGLE_LIST = 4;
const REPEAT = 10497;
const UNDERSTOOD = /^(KHR_materials_.*|KHR_mesh_quantization|KHR_texture_transform|EXT_texture_webp)$/;
/** @type {Record<number, { bytes: number, max: number, read: `get${"Int8" | "Uint8" | "Int16" | "Uint16" | "Uint32" | "Float32"}` }>} */
const COMPONENTS = {
    5120: { bytes: 1, max: 127, read: "getInt8" },
    5121: { bytes: 1, max: 255, read: "getUint8" },
    5122: { bytes: 2, max: 32767, read: "getInt16" },
    5123: { bytes: 2, max: 65535, read: "getUint16" },
    5125: { bytes: 4, max: 1, read: "getUint32" },
    5126: { bytes: 4, max: 1, read: "getFloat32" },
};

/**
 * @param {ArrayBuffer} file
 * @returns {Promise<Mesh>} Throws if the file is compressed, damaged or too large.
 */
export async function readMesh(file) {
    const glb = new Glb(file);
    const primitives = glb.primitives();
    const triangles = primitives.reduce((sum, { primitive }) => sum + glb.cornersOf(primitive) / 3, 0);
    if (!(triangles > 0 && triangles <= TRIANGLES_MAX)) {
        throw new Error(`The mesh has ${triangles} triangles.`);
    }
    const parts = [];
    for (const { primitive, matrix } of primitives) {
        parts.push(await glb.part(primitive, matrix));
    }
    return { parts, triangles };
}

/** Moves a mesh to the origin, and returns its longest side. @param {Mesh} mesh */
export function center({ parts }) {
    const sides = [0, 1, 2].map((axis) => {
        let low = Infinity;
        let high = -Infinity;
        for (const { corners } of parts) {
            for (let at = axis; at < corners.length; at += CORNER_FLOATS) {
                low = Math.min(low, corners[at] ?? 0);
                high = Math.max(high, corners[at] ?? 0);
            }
        }
        for (const { corners } of parts) {
            for (let at = axis; at < corners.length; at += CORNER_FLOATS) {
                corners[at] = (corners[at] ?? 0) - (low + high) / 2;
            }
        }
        return high - low;
    });
    return Math.max(...sides);
}

class Glb {
    /** @type {Map<number, ImageBitmap>} */
    #images = new Map();

    /** @param {ArrayBuffer} file */
    constructor(file) {
        const jsonBytes = new DataView(file).getUint32(12, true);
        this.file = file;
        this.binaryStart = 28 + jsonBytes;
        this.json = JSON.parse(new TextDecoder().decode(new Uint8Array(file, 20, jsonBytes)));
        for (const extension of this.json.extensionsRequired ?? []) {
            if (!UNDERSTOOD.test(extension)) {
                throw new Error(`The mesh needs ${extension}.`);
            }
        }
    }

    /** Those of the scene that have a surface, each with its place. */
    primitives() {
        const { scenes, scene = 0, nodes, meshes } = this.json;
        /** @type {Map<number, DOMMatrix>} The place of each node's parent. A map visits a node once, even in a cycle. */
        const reached = new Map(
            scenes[scene].nodes.map((/** @type {number} */ root) => [root, new DOMMatrix()]),
        );
        const found = [];
        for (const [index, parent] of reached) {
            const node = nodes[index];
            const matrix = parent.multiply(matrixOf(node));
            for (const child of node.children ?? []) {
                reached.set(child, matrix);
            }
            for (const primitive of meshes[node.mesh]?.primitives ?? []) {
                const { mode = TRIANGLE_LIST } = primitive;
                if (mode > TRIANGLE_LIST) {
                    throw new Error("The mesh has strips or fans.");
                }
                if (mode === TRIANGLE_LIST) {
                    // A skinned mesh is shown as it was bound, which its node does not move.
                    found.push({ primitive, matrix: node.skin === undefined ? matrix : new DOMMatrix() });
                }
            }
        }
        return found;
    }

    /** @type {(primitive: any) => number} */
    cornersOf({ indices, attributes }) {
        return Math.max(this.json.accessors[indices ?? attributes.POSITION].count, 0);
    }

    /** @type {(primitive: any, matrix: DOMMatrix) => Promise<Part>} */
    async part(primitive, matrix) {
        const { attributes } = primitive;
        const material = this.json.materials?.[primitive.material] ?? {};
        const { baseColorTexture: map, baseColorFactor = [1, 1, 1, 1] } = material.pbrMetallicRoughness ?? {};
        const {
            offset = [0, 0],
            scale = [1, 1],
            rotation = 0,
        } = map?.extensions?.KHR_texture_transform ?? {};
        const uvMatrix = new DOMMatrix()
            .translate(...offset)
            .rotate((-rotation * 180) / Math.PI)
            .scale(...scale);
        const vertexAt = this.accessor(primitive.indices) ?? ((corner) => corner);
        const position = transformed(this.accessor(attributes.POSITION), matrix, 1);
        const uv = transformed(this.accessor(attributes[`TEXCOORD_${map?.texCoord ?? 0}`]), uvMatrix, 1);
        const normal = transformed(this.accessor(attributes.NORMAL), matrix, 0);
        const tint = this.accessor(attributes.COLOR_0);
        /** @type {Accessor} */
        const color = (vertex, channel) => baseColorFactor[channel] * (tint?.(vertex, channel) ?? 1);

        const count = this.cornersOf(primitive);
        const corners = new Float32Array(CORNER_FLOATS * count);
        let column = 0;
        for (const [index, read] of [position, uv, normal, color].entries()) {
            for (let component = 0; component < (LAYOUT[index] ?? 0); component++, column++) {
                for (let corner = 0; read && corner < count; corner++) {
                    corners[CORNER_FLOATS * corner + column] = read(vertexAt(corner, 0), component);
                }
            }
        }
        const texture = this.json.textures?.[map?.index];
        const { wrapS = REPEAT, wrapT = REPEAT } = this.json.samplers?.[texture?.sampler] ?? {};
        // Without normals, light would show the facets of a mesh whose colours have their own shading.
        const needsLight = normal !== undefined || !(texture || tint);
        return {
            corners,
            texture:
                texture && (await this.image(texture.extensions?.EXT_texture_webp?.source ?? texture.source)),
            wrap: [wrapS, wrapT],
            // Nothing is blended: what is nearly clear is cut out, and the rest is opaque.
            cutoff: { MASK: material.alphaCutoff ?? 0.5, BLEND: 0.1 }[String(material.alphaMode)] ?? 0,
            isLit: needsLight && !material.extensions?.KHR_materials_unlit,
        };
    }

    /** A component that it lacks, such as alpha, is 1. @type {(index?: number) => Accessor | undefined} */
    accessor(index) {
        if (index === undefined) {
            return undefined;
        }
        const {
            bufferView,
            byteOffset = 0,
            componentType,
            type,
            normalized,
            sparse,
        } = this.json.accessors[index];
        const kind = COMPONENTS[componentType];
        if (!kind || sparse) {
            throw new Error("The mesh has sparse or unknown numbers.");
        }
        const width = type === "SCALAR" ? 1 : Number(type.at(-1));
        const stride = this.json.bufferViews[bufferView].byteStride ?? width * kind.bytes;
        const view = this.view(bufferView);
        const read = view[kind.read].bind(view);
        const unit = normalized ? kind.max : 1;
        return (at, component) =>
            component < width ? read(byteOffset + at * stride + component * kind.bytes, true) / unit : 1;
    }

    /** @param {number} index */
    view(index) {
        const { byteOffset = 0, byteLength } = this.json.bufferViews[index];
        return new DataView(this.file, this.binaryStart + byteOffset, byteLength);
    }

    /** @param {number} index */
    async image(index) {
        if (!this.#images.has(index)) {
            if (this.#images.size === TEXTURES_MAX) {
                throw new Error(`The mesh has more than ${TEXTURES_MAX} textures.`);
            }
            const file = new Blob([this.view(this.json.images[index].bufferView)]);
            const whole = await createImageBitmap(file, { premultiplyAlpha: "none" });
            const fitted = await createImageBitmap(whole, {
                premultiplyAlpha: "none",
                resizeWidth: Math.min(whole.width, TEXTURE_PX_MAX),
                resizeHeight: Math.min(whole.height, TEXTURE_PX_MAX),
            });
            whole.close();
            this.#images.set(index, fitted);
        }
        return this.#images.get(index);
    }
}

/** @type {(node: any) => DOMMatrix} */
function matrixOf({ matrix, translation = [0, 0, 0], rotation = [0, 0, 0, 1], scale = [1, 1, 1] }) {
    const [x, y, z, w] = rotation;
    const degrees = (Math.atan2(Math.hypot(x, y, z), w) * 360) / Math.PI;
    return new DOMMatrix(matrix)
        .translate(...translation)
        .rotateAxisAngle(x, y, z, degrees)
        .scale(...scale);
}

/** `w` is 1 for points and 0 for directions. @type {(read: Accessor | undefined, matrix: DOMMatrix, w: number) => Accessor | undefined} */
function transformed(read, matrix, w) {
    if (!read || matrix.isIdentity) {
        return read;
    }
    const cells = matrix.toFloat64Array();
    return (vertex, row) => {
        let sum = w * (cells[12 + row] ?? 0);
        for (let axis = 0; axis < 3; axis++) {
            sum += read(vertex, axis) * (cells[4 * axis + row] ?? 0);
        }
        return sum;
    };
}
