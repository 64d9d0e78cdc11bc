// Reads a glTF material, with the defaults of the specification.

/**
 * @typedef {object} TextureMap
 * @property {number} image its index in the file
 * @property {boolean} isColor whether the image is in sRGB
 * @property {number} uvSlot an index into the material's `uvSets`
 * @property {number[]} uvTransform the columns of a 3 × 2 matrix
 * @property {{ wrapS?: number, wrapT?: number, minFilter?: number, magFilter?: number }} sampler
 */
/**
 * @typedef {object} Material
 * @property {(TextureMap | undefined)[]} maps base colour, emission, metallic-roughness, normal, occlusion and transmission
 * @property {number[]} uvSets the `TEXCOORD_n` attributes that the maps use
 * @property {Record<string, number[]>} factors by the name of their uniform in the shader
 * @property {"OPAQUE" | "MASK" | "BLEND"} alphaMode
 * @property {number} alphaCutoff
 * @property {boolean} isTransmissive
 * @property {boolean} isDoubleSided
 * @property {boolean} isUnlit
 */

/** The shader has this many UV attributes. A map that needs another UV set is left out. */
const UV_SETS_MAX = 2;
/** So many of the first maps hold colours. */
const COLOR_MAPS = 2;

/** @type {(json: any, primitive: any) => Material} */
export function readMaterial(json, primitive) {
    const material = json.materials?.[primitive.material] ?? {};
    const { pbrMetallicRoughness: pbr = {}, extensions = {}, normalTexture, occlusionTexture } = material;
    const { transmissionFactor = 0, transmissionTexture } = extensions.KHR_materials_transmission ?? {};
    const { emissiveStrength = 1 } = extensions.KHR_materials_emissive_strength ?? {};
    /** @type {number[]} */
    const emissiveFactor = material.emissiveFactor ?? [0, 0, 0];
    const references = [
        pbr.baseColorTexture,
        material.emissiveTexture,
        pbr.metallicRoughnessTexture,
        normalTexture,
        occlusionTexture,
        transmissionTexture,
    ];
    const uvSets = [...new Set(references.filter(Boolean).map(uvSetOf))].slice(0, UV_SETS_MAX);
    return {
        maps: references.map((reference, slot) => readMap(json, reference, uvSets, slot < COLOR_MAPS)),
        uvSets,
        factors: {
            baseColorFactor: pbr.baseColorFactor ?? [1, 1, 1, 1],
            emissiveFactor: emissiveFactor.map((channel) => channel * emissiveStrength),
            reflectance: reflectanceOf(extensions),
            metallicFactor: [pbr.metallicFactor ?? 1],
            roughnessFactor: [pbr.roughnessFactor ?? 1],
            normalScale: [normalTexture?.scale ?? 1],
            occlusionStrength: [occlusionTexture?.strength ?? 1],
            transmissionFactor: [transmissionFactor],
        },
        alphaMode: material.alphaMode ?? "OPAQUE",
        alphaCutoff: material.alphaCutoff ?? 0.5,
        isTransmissive: transmissionFactor > 0,
        isDoubleSided: Boolean(material.doubleSided),
        isUnlit: Boolean(extensions.KHR_materials_unlit),
    };
}

/** @type {(reference: any) => number} */
function uvSetOf({ texCoord = 0, extensions }) {
    return extensions?.KHR_texture_transform?.texCoord ?? texCoord;
}

/** @type {(json: any, reference: any, uvSets: number[], isColor: boolean) => TextureMap | undefined} */
function readMap(json, reference, uvSets, isColor) {
    const texture = json.textures?.[reference?.index];
    const image = texture?.extensions?.EXT_texture_webp?.source ?? texture?.source;
    if (image === undefined || !uvSets.includes(uvSetOf(reference))) {
        return undefined;
    }
    const {
        offset = [0, 0],
        scale = [1, 1],
        rotation = 0,
    } = reference.extensions?.KHR_texture_transform ?? {};
    const cos = Math.cos(rotation);
    const sin = Math.sin(rotation);
    return {
        image,
        isColor,
        uvSlot: uvSets.indexOf(uvSetOf(reference)),
        uvTransform: [cos * scale[0], -sin * scale[0], sin * scale[1], cos * scale[1], ...offset],
        sampler: json.samplers?.[texture.sampler] ?? {},
    };
}

/** What a non-metal reflects head-on (RGB) and at a grazing angle. @type {(extensions: any) => number[]} */
function reflectanceOf({ KHR_materials_ior, KHR_materials_specular }) {
    const { ior = 1.5 } = KHR_materials_ior ?? {};
    /** @type {{ specularFactor?: number, specularColorFactor?: number[] }} */
    const { specularFactor = 1, specularColorFactor = [1, 1, 1] } = KHR_materials_specular ?? {};
    const headOn = ((ior - 1) / (ior + 1)) ** 2;
    return [
        ...specularColorFactor.map((tint) => Math.min(headOn * tint, 1) * specularFactor),
        specularFactor,
    ];
}
