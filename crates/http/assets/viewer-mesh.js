// Draws a mesh with its materials: first the opaque surfaces, then the translucent ones from back to front.

import { dot, FOCAL_LENGTH } from "./viewer-camera.js";

/** @typedef {import("./viewer-glb.js").Part} Part */
/** @typedef {import("./viewer-material.js").Material} Material */
/** @typedef {import("./viewer-camera.js").Vector} Vector */
/**
 * A part in the GPU's memory.
 * @typedef {object} LoadedPart
 * @property {Material} material
 * @property {(WebGLTexture | undefined)[]} textures one for each of the material's maps
 * @property {WebGLVertexArrayObject} vertices
 * @property {Uint32Array} indices
 * @property {WebGLBuffer} triangles
 * @property {WebGLBuffer} [edges] built when the wireframe is first drawn
 * @property {Float32Array} [centers] of the triangles of a translucent part, which are sorted
 * @property {number} depth of a translucent part, along the view for which it was sorted
 */

/** The first texture unit after those of the splats. */
const FIRST_UNIT = 3;
const TEXTURED = 0;
const WIREFRAME = 2;
/** From this alpha, a blended surface hides what is behind it. */
const OPAQUE_ALPHA = 0.99;
const DEPTH_STEPS = 4096;
/** A source mesh is fitted into a cube with sides of 1.5, which lies within this distance of the origin. */
const RADIUS = 1.3;
/** Sorting a large mesh takes longer than a frame, so an order is kept until the view has turned by 5 degrees. */
const SORTED_COSINE_MIN = Math.cos((5 * Math.PI) / 180);

/** Keeps one mesh in the GPU's memory, and draws it with smooth edges. */
export class MeshRenderer {
    #gl;
    #program;
    #framebuffer;
    #targets;
    #size = "";
    /** @type {Vector} The view direction for which the translucent parts are sorted. */
    #sortedFor = [0, 0, 0];
    /** @type {LoadedPart[]} */
    #parts = [];
    /** @type {WebGLBuffer[]} */
    #buffers = [];
    /** @type {Map<string, WebGLTexture>} By image and colour space. */
    #textures = new Map();
    /** @type {Map<string, WebGLUniformLocation | null>} */
    #uniforms = new Map();

    /**
     * @param {WebGL2RenderingContext} gl
     * @param {WebGLProgram} program of the mesh shaders, selected
     */
    constructor(gl, program) {
        this.#gl = gl;
        this.#program = program;
        this.#framebuffer = gl.createFramebuffer();
        this.#targets = [
            { buffer: gl.createRenderbuffer(), format: gl.RGBA8, place: gl.COLOR_ATTACHMENT0 },
            { buffer: gl.createRenderbuffer(), format: gl.DEPTH_COMPONENT24, place: gl.DEPTH_ATTACHMENT },
        ];
        const units = Array.from({ length: 6 }, (_, slot) => FIRST_UNIT + slot);
        gl.uniform1iv(this.#uniform("maps"), units);
        // The values for a part without tangents or vertex colours.
        gl.vertexAttrib4f(2, 0, 0, 0, 0);
        gl.vertexAttrib4f(3, 1, 1, 1, 1);
    }

    /** Replaces the mesh, and closes its images. @param {import("./viewer-glb.js").Mesh} mesh */
    set({ parts, images }) {
        const gl = this.#gl;
        for (const { vertices } of this.#parts) {
            gl.deleteVertexArray(vertices);
        }
        for (const buffer of this.#buffers.splice(0)) {
            gl.deleteBuffer(buffer);
        }
        for (const texture of this.#textures.values()) {
            gl.deleteTexture(texture);
        }
        this.#textures.clear();
        this.#sortedFor = [0, 0, 0];
        this.#parts = parts.map((part) => this.#load(part, images));
        gl.bindVertexArray(null);
        for (const image of images.values()) {
            image.close();
        }
    }

    /** @type {(part: Part, images: Map<number, ImageBitmap>) => LoadedPart} */
    #load({ indices, positions, normals, tangents, colors, uvs, material }, images) {
        const gl = this.#gl;
        const vertices = gl.createVertexArray();
        gl.bindVertexArray(vertices);
        for (const [location, values] of [positions, normals, tangents, colors, ...uvs].entries()) {
            if (values) {
                this.#addBuffer(gl.ARRAY_BUFFER, values);
                gl.enableVertexAttribArray(location);
                gl.vertexAttribPointer(
                    location,
                    (3 * values.length) / positions.length,
                    gl.FLOAT,
                    false,
                    0,
                    0,
                );
            }
        }
        return {
            material,
            textures: material.maps.map((map) => map && this.#texture(map, images)),
            vertices,
            indices,
            triangles: this.#addBuffer(gl.ELEMENT_ARRAY_BUFFER, indices),
            centers: isTranslucent(material) ? centersOf(indices, positions) : undefined,
            depth: 0,
        };
    }

    /** @type {(target: number, values: ArrayBufferView) => WebGLBuffer} */
    #addBuffer(target, values) {
        const gl = this.#gl;
        const buffer = gl.createBuffer();
        gl.bindBuffer(target, buffer);
        gl.bufferData(target, values, gl.STATIC_DRAW);
        this.#buffers.push(buffer);
        return buffer;
    }

    /** @type {(map: import("./viewer-material.js").TextureMap, images: Map<number, ImageBitmap>) => WebGLTexture | undefined} */
    #texture({ image, isColor }, images) {
        const gl = this.#gl;
        const name = `${image} ${isColor}`;
        const bitmap = images.get(image);
        if (bitmap && !this.#textures.has(name)) {
            const texture = gl.createTexture();
            const format = isColor ? gl.SRGB8_ALPHA8 : gl.RGBA8;
            gl.activeTexture(gl.TEXTURE0 + FIRST_UNIT);
            gl.bindTexture(gl.TEXTURE_2D, texture);
            gl.texImage2D(gl.TEXTURE_2D, 0, format, gl.RGBA, gl.UNSIGNED_BYTE, bitmap);
            gl.generateMipmap(gl.TEXTURE_2D);
            this.#textures.set(name, texture);
        }
        return this.#textures.get(name);
    }

    /**
     * @param {import("./viewer-camera.js").Camera} camera
     * @param {number} width pixels
     * @param {number} height pixels
     * @param {number} white 1 for white around the object, 0 for the page
     * @param {number} look as in `Viewer.setMeshLook`
     */
    draw(camera, width, height, white, look) {
        const gl = this.#gl;
        gl.bindFramebuffer(gl.FRAMEBUFFER, this.#framebuffer);
        if (this.#size !== `${width} ${height}`) {
            this.#size = `${width} ${height}`;
            for (const { buffer, format, place } of this.#targets) {
                gl.bindRenderbuffer(gl.RENDERBUFFER, buffer);
                gl.renderbufferStorageMultisample(gl.RENDERBUFFER, 4, format, width, height);
                gl.framebufferRenderbuffer(gl.FRAMEBUFFER, place, gl.RENDERBUFFER, buffer);
            }
        }
        gl.clearBufferfv(gl.COLOR, 0, [white, white, white, white]);
        gl.clear(gl.DEPTH_BUFFER_BIT);
        gl.useProgram(this.#program);
        gl.uniformMatrix3x4fv(this.#uniform("camera"), false, camera.matrix());
        const lens = 2 * FOCAL_LENGTH * Math.min(width, height);
        gl.uniform2f(this.#uniform("lens"), lens / width, -lens / height);
        gl.uniform1i(this.#uniform("isUntextured"), Number(look !== TEXTURED));
        gl.uniform1i(this.#uniform("isLine"), 0);
        gl.enable(gl.DEPTH_TEST);
        if (look === TEXTURED) {
            this.#drawOpaque();
            this.#drawTranslucent(camera.axes().forward);
        } else {
            this.#drawUntextured(look === WIREFRAME);
        }
        gl.bindVertexArray(null);
        gl.depthMask(true);
        for (const feature of [gl.DEPTH_TEST, gl.CULL_FACE, gl.BLEND]) {
            gl.disable(feature);
        }
        gl.bindFramebuffer(gl.DRAW_FRAMEBUFFER, null);
        gl.blitFramebuffer(0, 0, width, height, 0, 0, width, height, gl.COLOR_BUFFER_BIT, gl.NEAREST);
    }

    /** Includes the opaque areas of blended materials, because generators often mark a solid object as blended. */
    #drawOpaque() {
        for (const part of this.#parts.filter(({ material }) => !material.isTransmissive)) {
            const { alphaMode } = part.material;
            this.#select(part, alphaMode === "BLEND" ? OPAQUE_ALPHA : cutoffOf(part.material), false);
            this.#drawTriangles(part);
        }
    }

    /** @param {Vector} forward */
    #drawTranslucent(forward) {
        const gl = this.#gl;
        const parts = this.#parts.filter(({ material }) => isTranslucent(material));
        if (dot(this.#sortedFor, forward) < SORTED_COSINE_MIN) {
            this.#sortedFor = forward;
            for (const part of parts) {
                const { sorted, depth } = backToFront(part, forward);
                part.depth = depth;
                gl.bindVertexArray(part.vertices);
                gl.bindBuffer(gl.ELEMENT_ARRAY_BUFFER, part.triangles);
                gl.bufferSubData(gl.ELEMENT_ARRAY_BUFFER, 0, sorted);
            }
        }
        gl.enable(gl.BLEND);
        gl.depthMask(false);
        for (const part of parts.sort((one, other) => other.depth - one.depth)) {
            this.#select(part, cutoffOf(part.material), part.material.alphaMode === "BLEND");
            this.#drawTriangles(part);
        }
    }

    /** @param {boolean} hasEdges */
    #drawUntextured(hasEdges) {
        const gl = this.#gl;
        for (const part of this.#parts) {
            this.#drawTriangles(part);
        }
        gl.enable(gl.BLEND);
        gl.uniform1i(this.#uniform("isLine"), 1);
        for (const part of hasEdges ? this.#parts : []) {
            gl.bindVertexArray(part.vertices);
            part.edges ??= this.#addBuffer(gl.ELEMENT_ARRAY_BUFFER, edgesOf(part.indices));
            gl.bindBuffer(gl.ELEMENT_ARRAY_BUFFER, part.edges);
            gl.drawElements(gl.LINES, 2 * part.indices.length, gl.UNSIGNED_INT, 0);
        }
    }

    /** @param {LoadedPart} part */
    #drawTriangles({ vertices, triangles, indices }) {
        const gl = this.#gl;
        gl.bindVertexArray(vertices);
        gl.bindBuffer(gl.ELEMENT_ARRAY_BUFFER, triangles);
        gl.drawElements(gl.TRIANGLES, indices.length, gl.UNSIGNED_INT, 0);
    }

    /** Selects a part's material. @type {(part: LoadedPart, alphaCutoff: number, usesAlpha: boolean) => void} */
    #select({ material, textures }, alphaCutoff, usesAlpha) {
        const gl = this.#gl;
        const { maps, factors, isDoubleSided, isUnlit } = material;
        gl[isDoubleSided ? "disable" : "enable"](gl.CULL_FACE);
        gl.uniform1f(this.#uniform("alphaCutoff"), alphaCutoff);
        gl.uniform1i(this.#uniform("usesAlpha"), Number(usesAlpha));
        gl.uniform1i(this.#uniform("isUnlit"), Number(isUnlit));
        for (const [name, values] of Object.entries(factors)) {
            const setter =
                values.length === 1 ? "uniform1fv" : values.length === 3 ? "uniform3fv" : "uniform4fv";
            gl[setter](this.#uniform(name), values);
        }
        for (const [slot, map] of maps.entries()) {
            gl.uniform1i(this.#uniform(`uvSlots[${slot}]`), map?.uvSlot ?? -1);
            if (map) {
                const { wrapS, wrapT, minFilter, magFilter } = map.sampler;
                gl.uniformMatrix3x2fv(this.#uniform(`uvTransforms[${slot}]`), false, map.uvTransform);
                gl.activeTexture(gl.TEXTURE0 + FIRST_UNIT + slot);
                gl.bindTexture(gl.TEXTURE_2D, textures[slot] ?? null);
                gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_WRAP_S, wrapS ?? gl.REPEAT);
                gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_WRAP_T, wrapT ?? gl.REPEAT);
                // No mipmaps unless the file asks for them: they would mix the small islands of a generated atlas.
                gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MIN_FILTER, minFilter ?? gl.LINEAR);
                gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MAG_FILTER, magFilter ?? gl.LINEAR);
            }
        }
    }

    /** @param {string} name */
    #uniform(name) {
        if (!this.#uniforms.has(name)) {
            this.#uniforms.set(name, this.#gl.getUniformLocation(this.#program, name));
        }
        return this.#uniforms.get(name) ?? null;
    }
}

/** @param {Material} material */
function isTranslucent({ alphaMode, isTransmissive }) {
    return alphaMode === "BLEND" || isTransmissive;
}

/** @param {Material} material */
function cutoffOf({ alphaMode, alphaCutoff }) {
    return alphaMode === "MASK" ? alphaCutoff : 0;
}

/** The two ends of each triangle's edges. @param {Uint32Array} indices */
function edgesOf(indices) {
    const edges = new Uint32Array(2 * indices.length);
    for (let corner = 0; corner < indices.length; corner++) {
        edges[2 * corner] = indices[corner] ?? 0;
        edges[2 * corner + 1] = indices[corner % 3 === 2 ? corner - 2 : corner + 1] ?? 0;
    }
    return edges;
}

/** @type {(indices: Uint32Array, positions: Float32Array) => Float32Array} */
function centersOf(indices, positions) {
    const centers = new Float32Array(indices.length);
    for (let corner = 0; corner < indices.length; corner++) {
        for (let axis = 0; axis < 3; axis++) {
            const at = corner - (corner % 3) + axis;
            centers[at] = (centers[at] ?? 0) + (positions[3 * (indices[corner] ?? 0) + axis] ?? 0) / 3;
        }
    }
    return centers;
}

/**
 * Sorts a part's triangles by a counting sort. `depth` is that of the nearest triangle, so that a shell is drawn after its content.
 * @type {(part: LoadedPart, forward: Vector) => { sorted: Uint32Array, depth: number }}
 */
function backToFront({ indices, centers = new Float32Array() }, [x, y, z]) {
    const steps = new Uint16Array(indices.length / 3);
    const starts = new Uint32Array(DEPTH_STEPS + 1);
    let nearest = Infinity;
    for (let at = 0; at < centers.length; at += 3) {
        const depth = x * (centers[at] ?? 0) + y * (centers[at + 1] ?? 0) + z * (centers[at + 2] ?? 0);
        const step = Math.floor(DEPTH_STEPS * (0.5 - depth / (2 * RADIUS)));
        const bounded = Math.min(Math.max(step, 0), DEPTH_STEPS - 1);
        nearest = Math.min(nearest, depth);
        steps[at / 3] = bounded;
        starts[bounded + 1] = (starts[bounded + 1] ?? 0) + 3;
    }
    for (let step = 1; step < DEPTH_STEPS; step++) {
        starts[step] = (starts[step] ?? 0) + (starts[step - 1] ?? 0);
    }
    const sorted = new Uint32Array(indices.length);
    for (let triangle = 0; triangle < steps.length; triangle++) {
        const step = steps[triangle] ?? 0;
        const at = starts[step] ?? 0;
        for (let corner = 0; corner < 3; corner++) {
            sorted[at + corner] = indices[3 * triangle + corner] ?? 0;
        }
        starts[step] = at + 3;
    }
    return { sorted, depth: nearest };
}
