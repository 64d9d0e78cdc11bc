// Draws splats with WebGL 2: first all of them into a texture, then that texture onto the canvas.

import { FOCAL_LENGTH } from "./viewer-camera.js";
import { MeshRenderer } from "./viewer-mesh.js";
import { MESH_FRAGMENTS, MESH_VERTICES } from "./viewer-mesh-shaders.js";
import { ROW_SPLATS } from "./viewer-scene.js";
import {
    INSTANCE_SPLATS,
    PICTURE_FRAGMENTS,
    PICTURE_VERTICES,
    SPLAT_FRAGMENTS,
    SPLAT_VERTICES,
} from "./viewer-shaders.js";

/** Texture units. Each texture stays bound to its own. */
const SPLATS = 0;
const ORDER = 1;
const PICTURE = 2;

/** Keeps the splats of one object in the GPU's memory and draws them. */
export class Renderer {
    #gl;
    #splatProgram;
    #pictureProgram;
    #framebuffer;
    #count = 0;
    /** @type {MeshRenderer | undefined} */
    #mesh;
    /** Whether the mesh is drawn in place of the splats. */
    showsMesh = false;
    meshLook = 0;

    /** @param {HTMLCanvasElement} canvas */
    constructor(canvas) {
        const gl = canvas.getContext("webgl2", { antialias: false, depth: false });
        if (gl === null) {
            throw new Error("This browser cannot show splats: it has no WebGL 2.");
        }
        this.#gl = gl;
        this.#splatProgram = link(gl, SPLAT_VERTICES, SPLAT_FRAGMENTS);
        gl.uniform1i(gl.getUniformLocation(this.#splatProgram, "splats"), SPLATS);
        gl.uniform1i(gl.getUniformLocation(this.#splatProgram, "order"), ORDER);
        this.#pictureProgram = link(gl, PICTURE_VERTICES, PICTURE_FRAGMENTS);
        gl.uniform1i(gl.getUniformLocation(this.#pictureProgram, "picture"), PICTURE);

        addTexture(gl, SPLATS);
        addTexture(gl, ORDER);
        const picture = addTexture(gl, PICTURE);
        this.#framebuffer = gl.createFramebuffer();
        gl.bindFramebuffer(gl.FRAMEBUFFER, this.#framebuffer);
        gl.framebufferTexture2D(gl.FRAMEBUFFER, gl.COLOR_ATTACHMENT0, gl.TEXTURE_2D, picture, 0);
        gl.bindBuffer(gl.ELEMENT_ARRAY_BUFFER, gl.createBuffer());
        gl.bufferData(gl.ELEMENT_ARRAY_BUFFER, rectangles(INSTANCE_SPLATS), gl.STATIC_DRAW);
        // The shaders multiply colours by their opacity.
        gl.blendFunc(gl.ONE, gl.ONE_MINUS_SRC_ALPHA);
        // No picture has this size, so that the first one sets it.
        canvas.width = 0;
    }

    /**
     * Replaces the object.
     *
     * @param {number} count
     * @param {Uint32Array} texels as in `Scene`
     */
    setSplats(count, texels) {
        const gl = this.#gl;
        const { TEXTURE_2D, RGBA32UI, RGBA_INTEGER, UNSIGNED_INT } = gl;
        const rows = texels.length / (8 * ROW_SPLATS);
        const rowsMax = gl.getParameter(gl.MAX_TEXTURE_SIZE);
        if (rows > rowsMax) {
            const countMax = rowsMax * ROW_SPLATS;
            throw new Error(`The object has ${count} splats, and this device can show ${countMax}.`);
        }
        this.#count = count;
        gl.activeTexture(gl.TEXTURE0 + SPLATS);
        gl.texImage2D(TEXTURE_2D, 0, RGBA32UI, 2 * ROW_SPLATS, rows, 0, RGBA_INTEGER, UNSIGNED_INT, texels);
    }

    /** @type {MeshRenderer["set"]} */
    setMesh(mesh) {
        this.#mesh ??= new MeshRenderer(this.#gl, link(this.#gl, MESH_VERTICES, MESH_FRAGMENTS));
        this.#mesh.set(mesh);
    }

    /** @param {Uint32Array} order the indices of the splats, the farthest first, filled up to whole rows */
    setOrder(order) {
        const gl = this.#gl;
        const { TEXTURE_2D, R32UI, RED_INTEGER, UNSIGNED_INT } = gl;
        const rows = order.length / ROW_SPLATS;
        gl.activeTexture(gl.TEXTURE0 + ORDER);
        gl.texImage2D(TEXTURE_2D, 0, R32UI, ROW_SPLATS, rows, 0, RED_INTEGER, UNSIGNED_INT, order);
    }

    /**
     * @param {import("./viewer-camera.js").Camera} camera
     * @param {number} width pixels
     * @param {number} height pixels
     * @param {{ isOnWhite: boolean }} options if false, the page shows around the object
     */
    draw(camera, width, height, { isOnWhite }) {
        const gl = this.#gl;
        this.#resize(width, height);
        if (this.showsMesh) {
            return this.#mesh?.draw(camera, width, height, isOnWhite ? 1 : 0, this.meshLook);
        }

        gl.bindFramebuffer(gl.FRAMEBUFFER, this.#framebuffer);
        gl.clear(gl.COLOR_BUFFER_BIT);
        gl.enable(gl.BLEND);
        gl.useProgram(this.#splatProgram);
        /** @param {string} name */
        const uniform = (name) => gl.getUniformLocation(this.#splatProgram, name);
        gl.uniform1i(uniform("count"), this.#count);
        gl.uniformMatrix3x4fv(uniform("camera"), false, camera.matrix());
        gl.uniform2f(uniform("size"), width, height);
        gl.uniform1f(uniform("focalLength"), FOCAL_LENGTH * Math.min(width, height));
        const instances = Math.ceil(this.#count / INSTANCE_SPLATS);
        gl.drawElementsInstanced(gl.TRIANGLES, 6 * INSTANCE_SPLATS, gl.UNSIGNED_SHORT, 0, instances);

        gl.bindFramebuffer(gl.FRAMEBUFFER, null);
        gl.disable(gl.BLEND);
        gl.useProgram(this.#pictureProgram);
        gl.uniform1f(gl.getUniformLocation(this.#pictureProgram, "white"), isOnWhite ? 1 : 0);
        gl.drawArrays(gl.TRIANGLES, 0, 3);
    }

    /** Frees memory, and the context, of which browsers have few. The canvas cannot be used again. */
    dispose() {
        this.#gl.getExtension("WEBGL_lose_context")?.loseContext();
    }

    /**
     * @param {number} width
     * @param {number} height
     */
    #resize(width, height) {
        const gl = this.#gl;
        if (gl.canvas.width === width && gl.canvas.height === height) {
            return;
        }
        gl.canvas.width = width;
        gl.canvas.height = height;
        gl.viewport(0, 0, width, height);
        // With 8 bits, rounding errors would add up over the many splats in a pixel.
        const hasHalves =
            gl.getExtension("EXT_color_buffer_float") ?? gl.getExtension("EXT_color_buffer_half_float");
        const [format, type] = hasHalves ? [gl.RGBA16F, gl.HALF_FLOAT] : [gl.RGBA8, gl.UNSIGNED_BYTE];
        gl.activeTexture(gl.TEXTURE0 + PICTURE);
        gl.texImage2D(gl.TEXTURE_2D, 0, format, width, height, 0, gl.RGBA, type, null);
    }
}

/**
 * Makes a program of two shaders and selects it.
 *
 * @param {WebGL2RenderingContext} gl
 * @param {string} vertices
 * @param {string} fragments
 */
function link(gl, vertices, fragments) {
    const program = gl.createProgram();
    /**
     * @param {number} type
     * @param {string} source
     */
    const attach = (type, source) => {
        const shader = /** @type {WebGLShader} */ (gl.createShader(type));
        gl.shaderSource(shader, source);
        gl.compileShader(shader);
        gl.attachShader(program, shader);
    };
    attach(gl.VERTEX_SHADER, vertices);
    attach(gl.FRAGMENT_SHADER, fragments);
    gl.linkProgram(program);
    if (!gl.getProgramParameter(program, gl.LINK_STATUS)) {
        throw new Error(`This device cannot draw splats: ${gl.getProgramInfoLog(program)}`);
    }
    gl.useProgram(program);
    return program;
}

/**
 * @param {WebGL2RenderingContext} gl
 * @param {number} unit
 */
function addTexture(gl, unit) {
    const texture = gl.createTexture();
    gl.activeTexture(gl.TEXTURE0 + unit);
    gl.bindTexture(gl.TEXTURE_2D, texture);
    // Textures of integers cannot be filtered, and are black unless this is said.
    gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MIN_FILTER, gl.NEAREST);
    gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MAG_FILTER, gl.NEAREST);
    return texture;
}

/**
 * The indices of the corners of rectangles, each made of two triangles.
 *
 * @param {number} count
 */
function rectangles(count) {
    const corners = [0, 1, 2, 2, 1, 3];
    return Uint16Array.from(
        { length: 6 * count },
        (_, index) => 4 * Math.floor(index / 6) + (corners[index % 6] ?? 0),
    );
}
