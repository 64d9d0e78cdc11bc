// The viewer's programs for the GPU. Their formulas are those of `crates/render/src/project.rs`.

import { COVARIANCE_UNIT, ROW_SPLATS } from "./viewer-scene.js";

/** Splats that one instance draws. With one splat each, machines without a GPU need ten times as long. */
export const INSTANCE_SPLATS = 4096;

/** Places a rectangle around each splat. */
export const SPLAT_VERTICES = `#version 300 es
precision highp float;
precision highp int;
precision highp usampler2D;

uniform usampler2D splats;
uniform usampler2D order;
uniform int count;
// The directions right, down and forward of the camera, and the distances of the origin along them.
uniform mat3x4 camera;
// In pixels.
uniform vec2 size;
uniform float focalLength;

// Place within the splat, in standard deviations.
out vec2 place;
out vec4 color;

void main() {
    // Outside of the picture, until the splat turns out to be visible.
    gl_Position = vec4(0, 0, 2, 1);
    int rank = gl_InstanceID * ${INSTANCE_SPLATS} + gl_VertexID / 4;
    if (rank >= count) return;
    int splat = int(texelFetch(order, ivec2(rank % ${ROW_SPLATS}, rank / ${ROW_SPLATS}), 0).r);
    ivec2 texel = ivec2(splat % ${ROW_SPLATS} * 2, splat / ${ROW_SPLATS});
    uvec4 first = texelFetch(splats, texel, 0);
    uvec4 second = texelFetch(splats, texel + ivec2(1, 0), 0);

    vec3 center = vec4(uintBitsToFloat(first.xyz), 1) * camera;
    if (center.z < 0.01) return;

    vec2 xx_xy = unpackHalf2x16(first.w), xz_yy = unpackHalf2x16(second.x), yz_zz = unpackHalf2x16(second.y);
    mat3 covariance = mat3(
        xx_xy.x, xx_xy.y, xz_yy.x,
        xx_xy.y, xz_yy.y, yz_zz.x,
        xz_yy.x, yz_zz.x, yz_zz.y
    ) / ${COVARIANCE_UNIT}.0;
    // Pixels to the right and down for a step in the world. This takes the perspective as linear, which fails
    // far outside of the picture: centres there count as nearer to it.
    vec2 limit = 0.65 * size / focalLength;
    vec2 slope = clamp(center.xy / center.z, -limit, limit);
    vec3 x = focalLength / center.z * (camera[0] - slope.x * camera[2]).xyz;
    vec3 y = focalLength / center.z * (camera[1] - slope.y * camera[2]).xyz;
    // The blur of 0.3 square pixels lets no splat fall between two pixels.
    float xx = dot(x, covariance * x) + 0.3;
    float xy = dot(x, covariance * y);
    float yy = dot(y, covariance * y) + 0.3;

    color = vec4(unpackHalf2x16(second.z), unpackHalf2x16(second.w));
    // Up to where the opacity falls below a step of an 8-bit picture.
    float reach = sqrt(max(2.0 * log(255.0 * color.a), 0.0));
    vec2 corner = vec2(gl_VertexID & 1, gl_VertexID >> 1 & 1) * 2.0 - 1.0;
    place = reach * corner;
    // The covariance's Cholesky factor maps standard deviations to pixels.
    float a = sqrt(xx), b = xy / a, c = sqrt(max(yy - b * b, 0.3));
    vec2 pixels = focalLength * center.xy / center.z + vec2(a * place.x, b * place.x + c * place.y);
    gl_Position = vec4(pixels * vec2(2, -2) / size, 0, 1);
}`;

export const SPLAT_FRAGMENTS = `#version 300 es
precision highp float;

in vec2 place;
in vec4 color;
out vec4 light;

void main() {
    float opacity = min(color.a * exp(-0.5 * dot(place, place)), 0.999);
    if (opacity < 1.0 / 255.0) discard;
    light = vec4(color.rgb * opacity, opacity);
}`;

/** Brings the sum of all splats to the canvas. */
export const PICTURE_VERTICES = `#version 300 es
void main() {
    // A triangle that covers the picture.
    gl_Position = vec4(gl_VertexID == 1 ? 3 : -1, gl_VertexID == 2 ? 3 : -1, 0, 1);
}`;

export const PICTURE_FRAGMENTS = `#version 300 es
precision highp float;

uniform highp sampler2D picture;
// 1 if white is behind the object, 0 if it is what lies behind the canvas.
uniform float white;
out vec4 color;

void main() {
    vec4 light = texelFetch(picture, ivec2(gl_FragCoord.xy), 0);
    light += (1.0 - light.a) * white;
    light.rgb = clamp(light.rgb, 0.0, light.a);
    // Cut to 8 bits, not rounded, as the network's pictures are.
    color = floor(light * 255.0) / 255.0;
}`;
