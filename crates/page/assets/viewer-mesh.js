// Reads and draws the network's `mesh.glb`: one primitive with one texture, without light, since the texture has it.

import { FOCAL_LENGTH } from "./viewer-camera.js";

/** @typedef {{ positions: Uint8Array, uvs: Uint8Array, indices: Uint8Array, texture: ImageBitmap }} Mesh */

export const MESH_VERTICES = `#version 300 es
layout(location = 0) in vec3 position;
layout(location = 1) in vec2 uv;
// As in the splats' shader.
uniform mat3x4 camera;
uniform vec2 lens;
// The offset and the factor that have placed the splats.
uniform vec2 placing;
out vec2 place;
out vec3 seen;
out vec3 corner;

void main() {
    corner = mat3(1)[gl_VertexID % 3];
    seen = vec4((position - placing.x) * placing.y, 1) * camera;
    place = uv;
    gl_Position = vec4(seen.xy * lens, seen.z - 0.1, seen.z);
}`;

export const MESH_FRAGMENTS = `#version 300 es
precision highp float;
uniform sampler2D colors;
uniform int look;
in vec2 place;
in vec3 seen;
in vec3 corner;
out vec4 color;

void main() {
    vec3 normal = normalize(cross(dFdx(seen), dFdy(seen)));
    vec3 pixels = corner / fwidth(corner);
    float wire = look == 2 ? clamp(0.5 + 1.2 * min(pixels.x, min(pixels.y, pixels.z)), 0.0, 1.0) : 1.0;
    float grey = wire * (0.35 + 0.5 * abs(dot(normal, vec3(0.3, 0.5, 0.8))));
    color = vec4(look == 0 ? texture(colors, place).rgb : vec3(grey), 1);
}`;

/** The texture unit after those of the splats. */
const COLORS = 3;

/**
 * @param {ArrayBuffer} file
 * @returns {Promise<Mesh>}
 */
export async function readMesh(file) {
    const jsonBytes = new DataView(file).getUint32(12, true);
    const gltf = JSON.parse(new TextDecoder().decode(new Uint8Array(file, 20, jsonBytes)));
    const bytes = (/** @type {{ bufferView: number }} */ { bufferView }) => {
        const { byteOffset = 0, byteLength } = gltf.bufferViews[bufferView];
        return new Uint8Array(file, 28 + jsonBytes + byteOffset, byteLength);
    };
    const { attributes, indices } = gltf.meshes[0].primitives[0];
    return {
        positions: bytes(gltf.accessors[attributes.POSITION]),
        uvs: bytes(gltf.accessors[attributes.TEXCOORD_0]),
        indices: bytes(gltf.accessors[indices]),
        texture: await createImageBitmap(new Blob([bytes(gltf.images[0])])),
    };
}

/** Keeps one mesh in the GPU's memory, and draws it with smooth edges. */
export class MeshRenderer {
    #gl;
    #program;
    #vertices;
    #buffers;
    #framebuffer;
    #targets;
    #size = "";
    #corners = 0;

    /**
     * @param {WebGL2RenderingContext} gl
     * @param {WebGLProgram} program of the shaders above, selected
     */
    constructor(gl, program) {
        this.#gl = gl;
        this.#program = program;
        this.#vertices = gl.createVertexArray();
        this.#buffers = [gl.createBuffer(), gl.createBuffer()];
        this.#framebuffer = gl.createFramebuffer();
        this.#targets = [
            { buffer: gl.createRenderbuffer(), format: gl.RGBA8, place: gl.COLOR_ATTACHMENT0 },
            { buffer: gl.createRenderbuffer(), format: gl.DEPTH_COMPONENT24, place: gl.DEPTH_ATTACHMENT },
        ];
        gl.uniform1i(gl.getUniformLocation(program, "colors"), COLORS);
        gl.activeTexture(gl.TEXTURE0 + COLORS);
        gl.bindTexture(gl.TEXTURE_2D, gl.createTexture());
        gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MIN_FILTER, gl.LINEAR);
    }

    /**
     * @param {Mesh} mesh
     * @param {[number, number]} placing as in `Scene`
     */
    set({ positions, uvs, indices, texture }, placing) {
        const gl = this.#gl;
        const corners = new Uint32Array(indices.slice().buffer);
        gl.bindVertexArray(this.#vertices);
        // Without indices, so that the shader knows each triangle's edges.
        for (const [index, data] of [positions, uvs].entries()) {
            const bytes = data === positions ? 12 : 8;
            const each = new Uint8Array(bytes * corners.length);
            for (const [at, corner] of corners.entries()) {
                each.set(data.subarray(bytes * corner, bytes * (corner + 1)), bytes * at);
            }
            gl.bindBuffer(gl.ARRAY_BUFFER, this.#buffers[index] ?? null);
            gl.bufferData(gl.ARRAY_BUFFER, each, gl.STATIC_DRAW);
            gl.enableVertexAttribArray(index);
            gl.vertexAttribPointer(index, bytes / 4, gl.FLOAT, false, 0, 0);
        }
        gl.bindVertexArray(null);
        gl.activeTexture(gl.TEXTURE0 + COLORS);
        gl.texImage2D(gl.TEXTURE_2D, 0, gl.RGBA, gl.RGBA, gl.UNSIGNED_BYTE, texture);
        gl.useProgram(this.#program);
        gl.uniform2fv(gl.getUniformLocation(this.#program, "placing"), placing);
        this.#corners = indices.length / 4;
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
        gl.drawArrays(gl.TRIANGLES, 0, this.#corners);
        gl.bindVertexArray(null);
        gl.disable(gl.DEPTH_TEST);
        gl.bindFramebuffer(gl.DRAW_FRAMEBUFFER, null);
        gl.blitFramebuffer(0, 0, width, height, 0, 0, width, height, gl.COLOR_BUFFER_BIT, gl.NEAREST);
    }
}
