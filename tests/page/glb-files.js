// Builds GLB files for the viewer's tests.

/**
 * @typedef {object} Shape
 * @property {Record<string, number[][] | undefined>} attributes the values of each vertex, by attribute name
 * @property {number[]} [indices]
 * @property {number} [mode]
 * @property {object} [material]
 * @property {object} [node] further fields of its node
 */

/**
 * A GLB with one node for each shape. Image N is texture N, and matrix N is the inverse bind matrix of joint N.
 * @param {Shape[]} shapes
 * @param {{ images?: Uint8Array[], matrices?: number[][], edit?: (json: any) => void }} [options]
 */
export function glbOf(shapes, { images = [], matrices, edit } = {}) {
    /** @type {any} */
    const json = { asset: { version: "2.0" }, bufferViews: [], accessors: [] };
    let binary = Buffer.alloc(0);
    /** @param {ArrayBufferView} values */
    function addView({ buffer, byteOffset, byteLength }) {
        const view = json.bufferViews.push({ buffer: 0, byteOffset: binary.length, byteLength }) - 1;
        binary = Buffer.concat([binary, padded(Buffer.from(buffer, byteOffset, byteLength), 0)]);
        return view;
    }
    /** @type {(name: string, rows: number[][]) => number} */
    function addAccessor(name, rows) {
        const isInteger = /^(indices|JOINTS)/.test(name);
        const columns = (rows[0] ?? []).map((_, column) => rows.map((row) => row[column] ?? 0));
        const accessor = {
            bufferView: addView((isInteger ? Uint16Array : Float32Array).from(rows.flat())),
            componentType: isInteger ? 5123 : 5126,
            type: { 1: "SCALAR", 16: "MAT4" }[columns.length] ?? `VEC${columns.length}`,
            count: rows.length,
            min: columns.map((column) => Math.fround(Math.min(...column))),
            max: columns.map((column) => Math.fround(Math.max(...column))),
        };
        return json.accessors.push(accessor) - 1;
    }
    json.meshes = shapes.map(({ attributes, indices, mode }, material) => {
        const accessors = Object.entries(attributes).flatMap(([name, rows]) =>
            rows ? [[name, addAccessor(name, rows)]] : [],
        );
        const indexRows = indices?.map((index) => [index]);
        const primitive = {
            attributes: Object.fromEntries(accessors),
            indices: indexRows && addAccessor("indices", indexRows),
            mode,
            material,
        };
        return { primitives: [primitive] };
    });
    json.materials = shapes.map(({ material = {} }) => material);
    json.nodes = shapes.map(({ node }, mesh) => ({ mesh, ...node }));
    json.scenes = [{ nodes: [...shapes.keys()] }];
    if (images.length > 0) {
        json.images = images.map((image) => ({ bufferView: addView(image), mimeType: "image/png" }));
        json.textures = images.map((_, source) => ({ source }));
    }
    if (matrices) {
        json.skins = [{ inverseBindMatrices: addAccessor("matrices", matrices) }];
    }
    json.buffers = [{ byteLength: binary.length }];
    edit?.(json);
    const text = padded(Buffer.from(JSON.stringify(json)), 0x20);
    const head = Uint32Array.of(0x46546c67, 2, 28 + text.length + binary.length, text.length, 0x4e4f534a);
    const binaryHead = Uint32Array.of(binary.length, 0x4e4942);
    return new Uint8Array(
        Buffer.concat([Buffer.from(head.buffer), text, Buffer.from(binaryHead.buffer), binary]),
    );
}

/** @type {(bytes: Buffer, filler: number) => Buffer} */
function padded(bytes, filler) {
    return Buffer.concat([bytes, Buffer.alloc(-bytes.length & 3, filler)]);
}

/**
 * A square that faces +z, with an upright texture.
 * @type {(material?: object, changes?: Partial<Shape> & { z?: number }) => Shape}
 */
export function square(material, { z = 0, attributes, ...changes } = {}) {
    // biome-ignore format: one corner per pair
    const corners = [[-1, -1], [1, -1], [1, 1], [-1, 1]];
    return {
        attributes: {
            POSITION: corners.map((corner) => [...corner, z]),
            NORMAL: corners.map(() => [0, 0, 1]),
            TEXCOORD_0: corners.map(([x = 0, y = 0]) => [(1 + x) / 2, (1 - y) / 2]),
            ...attributes,
        },
        indices: [0, 1, 2, 0, 2, 3],
        material,
        ...changes,
    };
}

/** A closed sphere of 960 triangles and radius 1. @type {(material: object) => Shape} */
export function sphere(material) {
    const [rings, segments] = [15, 32];
    const points = [[0, 1, 0]];
    const indices = [];
    for (let ring = 0; ring < rings; ring++) {
        const slope = (Math.PI * (ring + 1)) / (rings + 1);
        for (let segment = 0; segment < segments; segment++) {
            const angle = (2 * Math.PI * segment) / segments;
            points.push([
                Math.sin(slope) * Math.sin(angle),
                Math.cos(slope),
                Math.sin(slope) * Math.cos(angle),
            ]);
            const here = 1 + ring * segments + segment;
            const next = 1 + ring * segments + ((segment + 1) % segments);
            indices.push(here, next, Math.max(here - segments, 0));
            indices.push(next, here, Math.min(next + segments, 1 + rings * segments));
        }
    }
    points.push([0, -1, 0]);
    return { attributes: { POSITION: points, NORMAL: points }, indices, material };
}

/** @type {(baseColorFactor: number[], metallicFactor?: number, roughnessFactor?: number) => { pbrMetallicRoughness: object }} */
export function paint(baseColorFactor, metallicFactor = 0, roughnessFactor = 1) {
    return { pbrMetallicRoughness: { baseColorFactor, metallicFactor, roughnessFactor } };
}
