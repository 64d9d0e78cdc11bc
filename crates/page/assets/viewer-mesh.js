// Draws a mesh in its base colours.

import { FOCAL_LENGTH } from "./viewer-camera.js";

/**
 * Triangles of one material. They have no indices, so that the shader knows each one's edges.
 * @typedef {{ corners: Float32Array, texture?: ImageBitmap, wrap: [number, number], cutoff: number, isLit: boolean }} Part
 */
/** @typedef {{ parts: Part[], triangles: number }} Mesh */

/** The floats of a corner: position, texture coordinates, normal and colour. */
export const LAYOUT = [3, 2, 3, 4];
export const CORNER_FLOATS = 12;

export const MESH_VERTICES = `#version 300 es
layout(location = 0) in vec3 position;
layout(location = 1) in vec2 uv;
layout(location = 2) in vec3 normal;
layout(location = 3) in vec4 linearColor;
// As in the splats' shader.
uniform mat3x4 camera;
uniform vec2 lens;
// The offset and the factor that have placed the splats.
uniform vec2 placing;
out vec2 place;
out vec3 seen;
out vec3 corner;
out vec3 facing;
out vec4 tint;

void main() {
    corner = mat3(1)[gl_VertexID % 3];
    seen = vec4((position - placing.x) * placing.y, 1) * camera;
    place = uv;
    facing = vec4(normal, 0) * camera;
    tint = vec4(pow(linearColor.rgb, vec3(1.0 / 2.2)), linearColor.a);
    gl_Position = vec4(seen.xy * lens, seen.z - 0.1, seen.z);
}`;

export const MESH_FRAGMENTS = `#version 300 es
precision highp float;
uniform sampler2D colors;
uniform int look;
uniform bool isLit;
uniform float cutoff;
in vec2 place;
in vec3 seen;
in vec3 corner;
in vec3 facing;
in vec4 tint;
out vec4 color;

void main() {
    vec3 normal = normalize(cross(dFdx(seen), dFdy(seen)));
    vec3 pixels = corner / fwidth(corner);
    float wire = look == 2 ? clamp(0.5 + 1.2 * min(pixels.x, min(pixels.y, pixels.z)), 0.0, 1.0) : 1.0;
    float grey = wire * (0.35 + 0.5 * abs(dot(normal, vec3(0.3, 0.5, 0.8))));
    vec4 base = tint * texture(colors, place);
    if (base.a < cutoff) discard;
    vec3 rounded = length(facing) > 0.0 ? normalize(facing) : normal;
    float light = isLit ? 0.6 + 0.4 * abs(dot(rounded, vec3(0.3, 0.5, 0.8))) : 1.0;
    color = vec4(look == 0 ? light * base.rgb : vec3(grey), 1);
}`;

/** The texture unit after those of the splats. */
const COLORS = 3;

/** Keeps one mesh in the GPU's memory, and draws it with smooth edges. */
export class MeshRenderer {
    #gl;
    #program;
    #vertices;
    #buffer;
    #framebuffer;
    #targets;
    #size = "";
    /** @type {(Omit<Part, "corners" | "texture"> & { first: number, count: number, texture: WebGLTexture })[]} */
    #parts = [];

    /**
     * @param {WebGL2RenderingContext} gl
     * @param {WebGLProgram} program of the shaders above, selected
     */
    constructor(gl, program) {
        this.#gl = gl;
        this.#program = program;
        this.#vertices = gl.createVertexArray();
        this.#buffer = gl.createBuffer();
        this.#framebuffer = gl.createFramebuffer();
        this.#targets = [
            { buffer: gl.createRenderbuffer(), format: gl.RGBA8, place: gl.COLOR_ATTACHMENT0 },
            { buffer: gl.createRenderbuffer(), format: gl.DEPTH_COMPONENT24, place: gl.DEPTH_ATTACHMENT },
        ];
        gl.uniform1i(gl.getUniformLocation(program, "colors"), COLORS);
    }

    /**
     * @param {Mesh} mesh
     * @param {[number, number]} placing as in `Scene`
     */
    set({ parts }, placing) {
        const gl = this.#gl;
        for (const { texture } of this.#parts) {
            gl.deleteTexture(texture);
        }
        const stride = 4 * CORNER_FLOATS;
        const bytes = parts.reduce((sum, part) => sum + part.corners.byteLength, 0);
        gl.bindVertexArray(this.#vertices);
        gl.bindBuffer(gl.ARRAY_BUFFER, this.#buffer);
        gl.bufferData(gl.ARRAY_BUFFER, bytes, gl.STATIC_DRAW);
        let offset = 0;
        for (const [index, floats] of LAYOUT.entries()) {
            gl.enableVertexAttribArray(index);
            gl.vertexAttribPointer(index, floats, gl.FLOAT, false, stride, offset);
            offset += 4 * floats;
        }
        gl.bindVertexArray(null);

        const uploaded = new Map();
        let first = 0;
        this.#parts = [];
        for (const { corners, texture: image, ...material } of parts) {
            const count = corners.length / CORNER_FLOATS;
            const texture = uploaded.get(image) ?? this.#upload(image);
            uploaded.set(image, texture);
            gl.bufferSubData(gl.ARRAY_BUFFER, stride * first, corners);
            this.#parts.push({ ...material, first, count, texture });
            first += count;
        }
        gl.useProgram(this.#program);
        gl.uniform2fv(gl.getUniformLocation(this.#program, "placing"), placing);
    }

    /** @param {ImageBitmap | undefined} image */
    #upload(image) {
        const gl = this.#gl;
        const texture = gl.createTexture();
        const white = new ImageData(new Uint8ClampedArray(4).fill(255), 1);
        gl.activeTexture(gl.TEXTURE0 + COLORS);
        gl.bindTexture(gl.TEXTURE_2D, texture);
        // No mipmaps: they would mix the small islands of a generated atlas.
        gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MIN_FILTER, gl.LINEAR);
        gl.texImage2D(gl.TEXTURE_2D, 0, gl.RGBA, gl.RGBA, gl.UNSIGNED_BYTE, image ?? white);
        image?.close();
        return texture;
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
        gl.uniformMatrix3x4fv(gl.getUniformLocation(this.#program, "camera"), false, camera.matrix());
        const lens = 2 * FOCAL_LENGTH * Math.min(width, height);
        gl.uniform2f(gl.getUniformLocation(this.#program, "lens"), lens / width, -lens / height);
        gl.enable(gl.DEPTH_TEST);
        gl.bindVertexArray(this.#vertices);
        gl.uniform1i(gl.getUniformLocation(this.#program, "look"), look);
        gl.activeTexture(gl.TEXTURE0 + COLORS);
        for (const { first, count, texture, wrap, cutoff, isLit } of this.#parts) {
            gl.bindTexture(gl.TEXTURE_2D, texture);
            gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_WRAP_S, wrap[0]);
            gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_WRAP_T, wrap[1]);
            gl.uniform1f(gl.getUniformLocation(this.#program, "cutoff"), cutoff);
            gl.uniform1i(gl.getUniformLocation(this.#program, "isLit"), Number(isLit));
            gl.drawArrays(gl.TRIANGLES, first, count);
        }
        gl.bindVertexArray(null);
        gl.disable(gl.DEPTH_TEST);
        gl.bindFramebuffer(gl.DRAW_FRAMEBUFFER, null);
        gl.blitFramebuffer(0, 0, width, height, 0, 0, width, height, gl.COLOR_BUFFER_BIT, gl.NEAREST);
    }
}
