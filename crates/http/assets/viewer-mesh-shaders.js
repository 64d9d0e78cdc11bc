// The shaders for meshes: glTF's metallic-roughness materials in a procedural studio.

export const MESH_VERTICES = `#version 300 es
layout(location = 0) in vec3 position;
layout(location = 1) in vec3 normal;
layout(location = 2) in vec4 tangent;
layout(location = 3) in vec4 color;
layout(location = 4) in vec2 firstUv;
layout(location = 5) in vec2 secondUv;
// As in the splats' shader.
uniform mat3x4 camera;
uniform vec2 lens;
uniform bool isLine;
out vec3 toEye;
out vec3 vertexNormal;
out vec4 vertexTangent;
out vec4 vertexColor;
out vec4 uvs;
// The blended pass relies on the depths of the opaque pass.
invariant gl_Position;

void main() {
    vec3 seen = vec4(position, 1) * camera;
    toEye = -(mat3(camera) * seen);
    vertexNormal = normal;
    vertexTangent = tangent;
    vertexColor = color;
    uvs = vec4(firstUv, secondUv);
    // A line is moved slightly towards the camera, so that its own triangles do not hide it.
    gl_Position = vec4(seen.xy * lens, seen.z - (isLine ? 0.1002 : 0.1), seen.z);
}`;

export const MESH_FRAGMENTS = `#version 300 es
precision highp float;
const int BASE_COLOR = 0, EMISSION = 1, METALLIC_ROUGHNESS = 2, NORMAL = 3, OCCLUSION = 4, TRANSMISSION = 5;
const float PI = 3.14159265;
uniform sampler2D maps[6];
// -1 where the material has no such map.
uniform int uvSlots[6];
uniform mat3x2 uvTransforms[6];
uniform vec4 baseColorFactor, reflectance;
uniform vec3 emissiveFactor;
uniform float metallicFactor, roughnessFactor, normalScale, occlusionStrength, transmissionFactor;
uniform float alphaCutoff;
uniform bool usesAlpha, isUnlit;
uniform bool isUntextured, isLine;
uniform mat3x4 camera;
in vec3 toEye;
in vec3 vertexNormal;
in vec4 vertexTangent;
in vec4 vertexColor;
in vec4 uvs;
out vec4 pixel;

vec2 uvOf(int map) {
    return uvTransforms[map] * vec3(uvSlots[map] == 1 ? uvs.zw : uvs.xy, 1);
}

vec4 lookUp(sampler2D image, int map) {
    if (uvSlots[map] < 0) return vec4(1);
    return texture(image, uvOf(map));
}

float largest(vec3 color) {
    return max(color.r, max(color.g, color.b));
}

float smallest(vec3 color) {
    return min(color.r, min(color.g, color.b));
}

// Scaled first, because the squares of tiny derivatives underflow. The zero vector stays zero.
vec3 direction(vec3 vector) {
    float size = largest(abs(vector));
    return size > 0.0 ? normalize(vector / size) : vector;
}

vec3 shadingNormal(vec3 alongX, vec3 alongY) {
    float side = gl_FrontFacing ? 1.0 : -1.0;
    vec3 normal = direction(vertexNormal == vec3(0) ? side * cross(alongX, alongY) : vertexNormal);
    if (uvSlots[NORMAL] < 0) return side * normal;
    // Without tangents, the directions of the texture's axes follow from the screen-space derivatives.
    vec2 uvX = dFdx(uvOf(NORMAL));
    vec2 uvY = dFdy(uvOf(NORMAL));
    float winding = sign(uvX.x * uvY.y - uvY.x * uvX.y);
    vec3 right = winding * (alongX * uvY.y - alongY * uvX.y);
    vec3 up = winding * (alongX * uvY.x - alongY * uvX.x);
    vec4 tangent = vertexTangent.w != 0.0 ? vertexTangent : vec4(right, dot(cross(normal, right), up));
    right = direction(tangent.xyz - normal * dot(normal, tangent.xyz));
    up = cross(normal, right) * sign(tangent.w);
    vec3 bump = (2.0 * lookUp(maps[NORMAL], NORMAL).xyz - 1.0) * vec3(normalScale, normalScale, 1);
    return side * direction(mat3(right, up, normal) * bump);
}

// Five soft boxes around the object, and the ceiling: the direction, and the angular variance that sets the size.
const vec4 LAMPS[6] = vec4[](
    vec4(0.0, 0.38, 0.925, 0.010),
    vec4(0.85, 0.52, 0.08, 0.009),
    vec4(0.30, 0.36, -0.883, 0.004),
    vec4(-0.60, 0.60, -0.529, 0.004),
    vec4(-0.81, 0.40, 0.429, 0.003),
    vec4(0.0, 1.0, 0.0, 0.12)
);
const float POWERS[6] = float[](2.2, 2.2, 2.0, 2.0, 2.0, 0.7);
// With these lamps and this factor, brightness is close to model-viewer's default.
const float EMISSION_EXPOSURE = 1.3;

// Dark walls give metals their contrast, and the floor lights the underside. A low sharpness blurs the horizon.
float room(vec3 towards, float sharpness) {
    return 0.17 + 0.3 * clamp(0.5 - sharpness * (towards.y + 0.25), 0.0, 1.0);
}

// Each lamp is a spherical Gaussian. Blurring adds to its variance and keeps its power.
float lamps(vec3 towards, float blur) {
    float sum = 0.0;
    for (int lamp = 0; lamp < 6; lamp++) {
        float variance = LAMPS[lamp].w + blur;
        sum += POWERS[lamp] * exp((dot(towards, LAMPS[lamp].xyz) - 1.0) / variance) / variance;
    }
    return sum / (2.0 * PI);
}

// What a white, matte surface reflects.
float diffuseLight(vec3 normal) {
    float sum = 0.0;
    for (int lamp = 0; lamp < 6; lamp++) {
        sum += POWERS[lamp] * max(dot(normal, LAMPS[lamp].xyz), 0.0);
    }
    return room(normal, 0.4) + sum / PI;
}

float reflectedLight(vec3 normal, vec3 view, float roughness) {
    float alpha = roughness * roughness;
    // A rough surface reflects more from around its normal.
    vec3 towards = direction(mix(reflect(-view, normal), normal, alpha * alpha));
    float blur = alpha * alpha / (0.75 + 5.0 * alpha * alpha);
    // Microfacet highlights have a long tail, which the wider lobe stands for.
    float highlights = mix(lamps(towards, blur), lamps(towards, min(4.5 * blur, 0.4)), 0.25);
    return room(towards, mix(3.0, 0.4, sqrt(roughness))) + highlights;
}

// Lazarov's and Karis' fit of the split-sum integral: the weights of the head-on and the grazing reflectance.
vec2 reflectanceWeights(float facing, float roughness) {
    float gloss = 1.0 - roughness;
    float edge = gloss * min(gloss * gloss, exp2(-9.28 * facing)) + 0.0425 - 0.0275 * roughness;
    return vec2(1.04 - 0.572 * roughness - 1.04 * edge, 0.022 * roughness - 0.04 + 1.04 * edge);
}

// Khronos PBR Neutral, which keeps base colours and compresses only highlights.
vec3 toneMapped(vec3 light) {
    const float KNEE = 0.76;
    float darkest = min(smallest(light), 0.08);
    light -= darkest - darkest * darkest / 0.16;
    float peak = largest(light);
    if (peak <= KNEE) return light;
    float compressed = 1.0 - (1.0 - KNEE) * (1.0 - KNEE) / (peak + 1.0 - 2.0 * KNEE);
    float saturation = 1.0 / (0.15 * (peak - compressed) + 1.0);
    return compressed * mix(vec3(1), light / peak, saturation);
}

vec3 srgb(vec3 linear) {
    linear = clamp(linear, 0.0, 1.0);
    return mix(12.92 * linear, 1.055 * pow(linear, vec3(1.0 / 2.4)) - 0.055, step(0.0031308, linear));
}

// The tone-mapped colour, and how much of the background the surface hides.
vec4 shaded(vec3 base, vec3 normal) {
    vec4 surface = lookUp(maps[METALLIC_ROUGHNESS], METALLIC_ROUGHNESS);
    float metallic = clamp(metallicFactor * surface.b, 0.0, 1.0);
    float roughness = clamp(roughnessFactor * surface.g, 0.04, 1.0);
    float occlusion = mix(1.0, lookUp(maps[OCCLUSION], OCCLUSION).r, occlusionStrength);
    vec3 view = normalize(toEye);
    vec2 weights = reflectanceWeights(clamp(dot(normal, view), 0.0, 1.0), roughness);
    vec3 headOn = mix(reflectance.rgb, base, metallic);
    vec3 once = max(headOn * weights.x + mix(reflectance.a, 1.0, metallic) * weights.y, 0.0);
    // Light that bounces between microfacets (Fdez-Aguera 2019). Without it, rough metals are too dark.
    float missed = 1.0 - weights.x - weights.y;
    vec3 average = mix(headOn, vec3(1), 1.0 / 21.0);
    vec3 repeatedly = once * average * missed / (1.0 - missed * average);
    float ambient = occlusion * diffuseLight(normal);
    vec3 specular = occlusion * once * reflectedLight(normal, view, roughness) + repeatedly * ambient;
    vec3 body = base * (1.0 - metallic) * (1.0 - largest(once + repeatedly));
    // Transmission is blended, without refraction. Alpha cannot tint, so coloured or frosted glass stays partly diffuse.
    float transmission = transmissionFactor * lookUp(maps[TRANSMISSION], TRANSMISSION).r;
    transmission *= (1.0 - 0.6 * (largest(base) - smallest(base))) * (1.0 - 0.7 * roughness);
    float clear = transmission * largest(body);
    vec3 emission = EMISSION_EXPOSURE * emissiveFactor * lookUp(maps[EMISSION], EMISSION).rgb;
    float coverage = clamp(max(1.0 - clear, largest(specular + emission)), 0.02, 1.0);
    // Where a highlight hides the background, white stands in for it.
    vec3 light = specular + emission + body * (1.0 - transmission) * ambient + max(coverage + clear - 1.0, 0.0);
    return vec4(toneMapped(light / coverage), coverage);
}

void main() {
    vec3 alongX = -dFdx(toEye);
    vec3 alongY = -dFdy(toEye);
    if (isUntextured) {
        vec3 facet = direction(cross(alongX, alongY)) * mat3(camera);
        pixel = isLine ? vec4(0, 0, 0, 0.4) : vec4(vec3(0.35 + 0.5 * abs(dot(facet, vec3(0.3, 0.5, 0.8)))), 1);
        return;
    }
    vec4 base = baseColorFactor * vertexColor * lookUp(maps[BASE_COLOR], BASE_COLOR);
    vec4 color = vec4(base.rgb, 1);
    if (!isUnlit) color = shaded(base.rgb, shadingNormal(alongX, alongY));
    // After all texture lookups, whose derivatives need the neighbouring pixels.
    if (base.a < alphaCutoff) discard;
    pixel = vec4(srgb(color.rgb), 1) * color.a * (usesAlpha ? base.a : 1.0);
}`;
