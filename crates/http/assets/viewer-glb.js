// Reads the scene of a GLB file for the viewer. It follows no URL in the file.

import { fit, place, readGeometry, triangleCount } from "./viewer-geometry.js";
import { readMaterial } from "./viewer-material.js";

/** @typedef {import("./viewer-geometry.js").Geometry & { material: import("./viewer-material.js").Material }} Part */
/** `images` has the images that the materials use, by index. @typedef {{ parts: Part[], images: Map<number, ImageBitmap>, triangles: number }} Mesh */
/** A component that the accessor lacks, such as alpha, reads as 1. @typedef {{ count: number, read: (index: number, component: number) => number }} Accessor */

export const TRIANGLES_MAX = 1_000_000;
export const TEXTURES_MAX = 192;
/** Every device with WebGL 2 supports this size. */
const TEXTURE_SIDE_MAX = 2048;
/** Phones have little memory, so the textures of a mesh are scaled down to this total. */
export const TEXTURE_PIXELS_MAX = 12 * TEXTURE_SIDE_MAX ** 2;

const SUPPORTED = /^(KHR_materials_.*|KHR_mesh_quantization|KHR_texture_transform|EXT_texture_webp)$/;
/** @type {Record<number, { bytes: number, max: number, read: `get${"Int8" | "Uint8" | "Int16" | "Uint16" | "Uint32" | "Float32"}` }>} */
const COMPONENTS = {
    5120: { bytes: 1, max: 127, read: "getInt8" },
    5121: { bytes: 1, max: 255, read: "getUint8" },
    5122: { bytes: 2, max: 32767, read: "getInt16" },
    5123: { bytes: 2, max: 65535, read: "getUint16" },
    5125: { bytes: 4, max: 1, read: "getUint32" },
    5126: { bytes: 4, max: 1, read: "getFloat32" },
};
/** @type {Record<string, number>} */
const WIDTHS = { SCALAR: 1, VEC2: 2, VEC3: 3, VEC4: 4, MAT4: 16 };
/** @type {ImageBitmapOptions} Normal and roughness maps hold data, which the browser must not adjust. */
const UNCHANGED = { premultiplyAlpha: "none", colorSpaceConversion: "none" };

/**
 * @param {ArrayBuffer} file
 * @param {number | [number, number]} placing the longest side, to centre the mesh; or the placing of its splats, as in `Scene`
 * @returns {Promise<Mesh>} Throws if the file is compressed, damaged or too large.
 */
export async function readMesh(file, placing) {
    const glb = new Glb(file);
    const instances = glb.instances();
    const triangles = instances.reduce((sum, { primitive }) => sum + triangleCount(glb, primitive), 0);
    if (!(triangles > 0 && triangles <= TRIANGLES_MAX)) {
        throw new Error(`The mesh has ${triangles} triangles.`);
    }
    const parts = instances.map(({ primitive, node }) => {
        const material = readMaterial(glb.json, primitive);
        return { ...readGeometry(glb, primitive, node, material.uvSets), material };
    });
    if (typeof placing === "number") {
        fit(parts, placing);
    } else {
        place(parts, Array(3).fill(placing[0]), placing[1]);
    }
    return { parts, images: await readImages(glb, parts), triangles };
}

/** @type {(glb: Glb, parts: Part[]) => Promise<Mesh["images"]>} */
async function readImages(glb, parts) {
    const used = new Set(parts.flatMap(({ material }) => material.maps.flatMap((map) => map?.image ?? [])));
    if (used.size > TEXTURES_MAX) {
        throw new Error(`The mesh has more than ${TEXTURES_MAX} textures.`);
    }
    const side = Math.min(TEXTURE_SIDE_MAX, Math.floor(Math.sqrt(TEXTURE_PIXELS_MAX / used.size)));
    const images = new Map();
    for (const index of used) {
        const file = new Blob([glb.view(glb.json.images[index].bufferView)]);
        const whole = await createImageBitmap(file, UNCHANGED);
        const fitted = await createImageBitmap(whole, {
            ...UNCHANGED,
            resizeWidth: Math.min(whole.width, side),
            resizeHeight: Math.min(whole.height, side),
            resizeQuality: "medium",
        });
        whole.close();
        images.set(index, fitted);
    }
    return images;
}

export class Glb {
    #file;
    #binaryStart;
    /** @type {Map<number, DOMMatrix>} The world matrix of each node in the scene. */
    #matrices = new Map();
    /** @type {Map<number, Float64Array[]>} */
    #skins = new Map();

    /** @param {ArrayBuffer} file */
    constructor(file) {
        const jsonBytes = new DataView(file).getUint32(12, true);
        this.#file = file;
        this.#binaryStart = 28 + jsonBytes;
        this.json = JSON.parse(new TextDecoder().decode(new Uint8Array(file, 20, jsonBytes)));
        for (const extension of this.json.extensionsRequired ?? []) {
            if (!SUPPORTED.test(extension)) {
                throw new Error(`The mesh needs ${extension}.`);
            }
        }
        const { scenes, scene = 0, nodes } = this.json;
        /** @type {Map<number, DOMMatrix>} The matrix of each node's parent. A map visits a node once, even in a cycle. */
        const reached = new Map(
            scenes[scene].nodes.map((/** @type {number} */ root) => [root, new DOMMatrix()]),
        );
        for (const [index, parent] of reached) {
            const matrix = parent.multiply(matrixOf(nodes[index]));
            this.#matrices.set(index, matrix);
            for (const child of nodes[index].children ?? []) {
                reached.set(child, matrix);
            }
        }
    }

    /** The scene's primitives that have triangles, each with its node. @returns {{ primitive: any, node: number }[]} */
    instances() {
        const { nodes, meshes } = this.json;
        return [...this.#matrices.keys()].flatMap((node) =>
            (meshes[nodes[node].mesh]?.primitives ?? [])
                .filter((/** @type {any} */ primitive) => triangleCount(this, primitive) > 0)
                .map((/** @type {any} */ primitive) => ({ primitive, node })),
        );
    }

    /** @param {number} node */
    worldMatrix(node) {
        return this.#matrices.get(node) ?? new DOMMatrix();
    }

    /** The matrices that move a skin's vertices into the default pose, by joint. @param {number} skin */
    jointMatrices(skin) {
        if (!this.#skins.has(skin)) {
            /** @type {{ joints: number[], inverseBindMatrices?: number }} */
            const { joints, inverseBindMatrices } = this.json.skins[skin];
            const bound = this.accessor(inverseBindMatrices);
            const matrices = joints.map((node, joint) => {
                const cells = bound && Array.from({ length: 16 }, (_, cell) => bound.read(joint, cell));
                return this.worldMatrix(node).multiply(new DOMMatrix(cells)).toFloat64Array();
            });
            this.#skins.set(skin, matrices);
        }
        return this.#skins.get(skin);
    }

    /** @type {(index?: number) => Accessor | undefined} */
    accessor(index) {
        if (index === undefined) {
            return undefined;
        }
        const accessor = this.json.accessors[index];
        const { count, sparse } = accessor;
        // Callers allocate memory for this many elements.
        if (!(count <= this.#file.byteLength)) {
            throw new Error(`Accessor ${index} is larger than the file.`);
        }
        const dense = accessor.bufferView === undefined ? () => 0 : this.#reader(accessor);
        if (!sparse) {
            return { count, read: dense };
        }
        const target = this.#reader({ ...sparse.indices, type: "SCALAR" });
        const value = this.#reader({ ...accessor, byteOffset: 0, ...sparse.values });
        const rows = new Map();
        for (let row = 0; row < sparse.count; row++) {
            rows.set(target(row, 0), row);
        }
        return {
            count,
            read: (at, component) => (rows.has(at) ? value(rows.get(at), component) : dense(at, component)),
        };
    }

    /** @type {(accessor: any) => Accessor["read"]} */
    #reader({ bufferView, byteOffset = 0, componentType, type, normalized }) {
        const kind = COMPONENTS[componentType];
        const width = WIDTHS[type];
        if (!kind || !width) {
            throw new Error("The mesh has an accessor of an unknown type.");
        }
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
        return new DataView(this.#file, this.#binaryStart + byteOffset, byteLength);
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
