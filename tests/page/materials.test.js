// How the viewer draws glTF materials and transforms.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { startBrowser } from "./browser.js";
import { glbOf, paint, sphere, square } from "./glb-files.js";
import { serveAssets } from "./serve-assets.js";
import { openViewer } from "./viewer-page.js";

/** @typedef {[number, number, number]} Color */
/** @typedef {import("./glb-files.js").Shape} Shape */

const SIDE = 48;
const UNLIT = { extensions: { KHR_materials_unlit: {} } };
const GREY = paint([0.2, 0.2, 0.2, 1]);
const RED = { ...paint([1, 0, 0, 1]), ...UNLIT };
/** @type {Color} */
const BACKGROUND = [255, 255, 255];

/** @type {Awaited<ReturnType<typeof serveAssets>>} */
let assets;
/** @type {import("playwright-core").Browser} */
let browser;
/** @type {Awaited<ReturnType<typeof openViewer>>} */
let opened;

before(async () => {
    assets = await serveAssets();
    browser = await startBrowser();
    const viewport = { width: SIDE, height: SIDE };
    opened = await openViewer(browser, assets.address, { viewport, reducedMotion: "reduce" });
});

after(async () => {
    await browser.close();
    assets.close();
});

/**
 * Draws shapes on white, and returns the colours of a few places.
 * @type {(shapes: Shape[], options?: Parameters<typeof glbOf>[1], azimuth?: number) => Promise<{ middle: Color, left: Color, right: Color, top: Color, greens: number[] }>}
 */
async function draw(shapes, options, azimuth = 0) {
    const pixels = await opened.viewer.evaluate(
        async (viewer, { file, azimuth, side }) => {
            viewer.setView({ azimuth, elevation: 0 });
            await viewer.showOriginal(file.buffer);
            const context = new OffscreenCanvas(side, side).getContext("2d");
            context?.drawImage(await createImageBitmap(await viewer.toPng(side, side)), 0, 0);
            return [...(context?.getImageData(0, 0, side, side).data ?? [])];
        },
        { file: glbOf(shapes, options), azimuth, side: SIDE },
    );
    /** @type {(x: number, y: number) => Color} */
    const at = (x, y) => /** @type {Color} */ (pixels.slice(4 * (y * SIDE + x)).slice(0, 3));
    const greens = Array.from(
        { length: 400 },
        (_, index) => at(14 + (index % 20), 14 + Math.floor(index / 20))[1],
    );
    return { middle: at(24, 24), left: at(16, 24), right: at(32, 24), top: at(24, 12), greens };
}

/** An image of 16 × 16 pixels with upright stripes in CSS colours. @type {(colors: string[], type?: string) => Promise<Uint8Array>} */
function stripes(colors, type = "image/png") {
    return opened.page.evaluate(
        async ({ colors, type }) => {
            const canvas = new OffscreenCanvas(16, 16);
            const context = /** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext("2d"));
            for (const [index, color] of colors.entries()) {
                context.fillStyle = color;
                context.fillRect((16 * index) / colors.length, 0, 16 / colors.length, 16);
            }
            return new Uint8Array(await (await canvas.convertToBlob({ type, quality: 1 })).arrayBuffer());
        },
        { colors, type },
    );
}

/** @type {(found: Color, expected: Color, tolerance?: number) => void} */
function assertNear(found, expected, tolerance = 3) {
    const isNear = found.every((channel, index) => Math.abs(channel - (expected[index] ?? 0)) <= tolerance);
    assert.ok(isNear, `${found} is not near ${expected}`);
}

/** @type {(one: Color, other: Color, margin?: number) => void} */
function assertBrighter(one, other, margin = 15) {
    assert.ok(one[1] > other[1] + margin, `${one} is not brighter than ${other}`);
}

/** @param {{ greens: number[] }} picture */
function contrast({ greens }) {
    return Math.max(...greens) - Math.min(...greens);
}

test("polished gold has reflections, and matte paint keeps its colour", async () => {
    const gold = [1, 0.7, 0.25, 1];
    const matte = await draw([sphere(paint(gold))]);
    assertNear(matte.middle, [247, 213, 142], 8);
    assert.ok(contrast(matte) < 30);
    assert.ok(contrast(await draw([sphere(paint(gold, 1, 0.2))])) > 120);
    assert.ok(contrast(await draw([sphere(paint(gold, 1, 1))])) < 60);
});

test("a metallic-roughness map has metal in blue and roughness in green, as linear values", async () => {
    const { pbrMetallicRoughness } = paint([0.5, 0.5, 0.5, 1], 1, 1);
    const mapped = {
        pbrMetallicRoughness: { ...pbrMetallicRoughness, metallicRoughnessTexture: { index: 0 } },
    };
    const found = await draw([square(mapped)], { images: [await stripes(["#ff66ff", "#00ff00"])] });
    assertNear(found.left, (await draw([square(paint([0.5, 0.5, 0.5, 1], 1, 0.4))])).left);
    assertNear(found.right, (await draw([square(paint([0.5, 0.5, 0.5, 1]))])).right);
});

for (const [name, TANGENT] of Object.entries({ with: Array(4).fill([1, 0, 0, 1]), without: undefined })) {
    test(`a normal map tilts the normal, ${name} tangents`, async () => {
        const metal = paint([0.3, 0.3, 0.3, 1], 1, 0.4);
        const bumpy = { ...metal, normalTexture: { index: 0 } };
        const tilts = {
            "#a6a6f3": [0.302, 0.302, 0.906],
            "#59a6f3": [-0.302, 0.302, 0.906],
            "#a659f3": [0.302, -0.302, 0.906],
        };
        for (const [color, normal] of Object.entries(tilts)) {
            const images = [await stripes([color])];
            // Mirroring swaps the sides of the map too.
            for (const node of [{}, { scale: [-1, 1, 1] }]) {
                const expected = await draw([
                    square(metal, { node, attributes: { NORMAL: Array(4).fill(normal) } }),
                ]);
                const found = await draw([square(bumpy, { node, attributes: { TANGENT } })], { images });
                assertNear(found.middle, expected.middle);
            }
        }
    });
}

test("occlusion darkens, by its strength", async () => {
    const images = [await stripes(["#000", "#f00"])];
    const full = await draw([square({ ...GREY, occlusionTexture: { index: 0 } })], { images });
    const half = await draw([square({ ...GREY, occlusionTexture: { index: 0, strength: 0.5 } })], { images });
    assertBrighter(half.left, full.left);
    assertBrighter(full.right, half.left);
});

test("emission glows, by its map and its strength", async () => {
    const black = paint([0, 0, 0, 1]);
    const orange = await draw([square({ ...black, emissiveFactor: [1, 0.35, 0.02] })]);
    assertNear(orange.middle, [247, 162, 76], 10);
    const extensions = { KHR_materials_emissive_strength: { emissiveStrength: 10 } };
    const strong = {
        ...black,
        emissiveFactor: [0.1, 0.035, 0.002],
        emissiveTexture: { index: 0 },
        extensions,
    };
    const found = await draw([square(strong)], { images: [await stripes(["#000", "#fff"])] });
    assertNear(found.right, orange.middle);
    assertNear(found.left, [0, 0, 0], 30);
});

test("alpha is ignored, cut out or blended, by the alpha mode", async () => {
    const faint = { ...paint([1, 0, 0, 0.4]), ...UNLIT };
    assertNear((await draw([square(faint)])).middle, [255, 0, 0]);
    assertNear((await draw([square({ ...faint, alphaMode: "MASK" })])).middle, BACKGROUND);
    assertNear((await draw([square({ ...faint, alphaMode: "MASK", alphaCutoff: 0.3 })])).middle, [255, 0, 0]);
    assertNear((await draw([square({ ...faint, alphaMode: "BLEND" })])).middle, [255, 153, 153]);
});

test("blended parts and triangles are drawn from back to front", async () => {
    const material = { ...UNLIT, alphaMode: "BLEND", doubleSided: true };
    const front = square(material, { z: 0.2, attributes: { COLOR_0: Array(4).fill([1, 0, 0, 0.8]) } });
    const back = square(material, { z: -0.2, attributes: { COLOR_0: Array(4).fill([0, 0, 1, 0.8]) } });
    const both = (/** @type {string} */ name) =>
        [front, back].flatMap(({ attributes }) => attributes[name] ?? []);
    const attributes = { POSITION: both("POSITION"), COLOR_0: both("COLOR_0") };
    const joined = { material, attributes, indices: [0, 1, 2, 0, 2, 3, 4, 5, 6, 4, 6, 7] };
    for (const shapes of [[front, back], [joined]]) {
        assertNear((await draw(shapes)).left, [214, 10, 51]);
        assertNear((await draw(shapes, {}, 180)).left, [51, 10, 214]);
    }
});

test("transmission shows what is behind a surface", async () => {
    const glass = {
        ...paint([1, 1, 1, 1], 0, 0),
        extensions: { KHR_materials_transmission: { transmissionFactor: 1 } },
    };
    assertNear((await draw([square(glass, { z: 0.2 }), square(RED)])).middle, [250, 0, 0], 20);
});

test("a back face is drawn only if it is double-sided, and is lit like a front face", async () => {
    assertNear((await draw([square(GREY)], {}, 180)).middle, BACKGROUND);
    const turned = square({ ...GREY, doubleSided: true }, { node: { rotation: [1, 0, 0, 0] } });
    const tilted = { ...turned, attributes: { ...turned.attributes, NORMAL: Array(4).fill([0, 0.8, 0.6]) } };
    const expected = square(GREY, { attributes: { NORMAL: Array(4).fill([0, 0.8, 0.6]) } });
    assertNear((await draw([tilted])).middle, (await draw([expected])).middle);
});

test("a base colour map may be WebP, use a second UV set and be transformed", async () => {
    const images = [await stripes(["#804020", "#2040c0"], "image/webp")];
    const edit = (/** @type {any} */ json) => {
        json.extensionsRequired = ["EXT_texture_webp", "KHR_texture_transform"];
        json.textures = [{ extensions: { EXT_texture_webp: { source: 0 } } }];
    };
    /** @param {object} reference */
    function drawMapped(reference) {
        const material = { ...UNLIT, pbrMetallicRoughness: { baseColorTexture: { index: 0, ...reference } } };
        return draw([square(material, { attributes: { TEXCOORD_1: Array(4).fill([0.75, 0]) } })], {
            images,
            edit,
        });
    }
    const transformed = (/** @type {object} */ KHR_texture_transform) =>
        drawMapped({ extensions: { KHR_texture_transform } });
    assertNear((await drawMapped({})).left, [128, 64, 32]);
    assertNear((await drawMapped({ texCoord: 1 })).left, [32, 64, 192]);
    assertNear((await transformed({ offset: [0.5, 0] })).left, [32, 64, 192]);
    assertNear((await transformed({ scale: [0.5, 1] })).right, [128, 64, 32]);
    assertNear((await transformed({ rotation: Math.PI / 2 })).top, [128, 64, 32]);
});

test("negative and non-uniform scales keep the front face and the normals", async () => {
    const stretched = square(GREY, {
        node: { scale: [-8, 8, 1] },
        attributes: { NORMAL: Array(4).fill([0, -8, 1]) },
    });
    const expected = square(GREY, { attributes: { NORMAL: Array(4).fill([0, -1, 1]) } });
    assertNear((await draw([stretched])).middle, (await draw([expected])).middle, 1);
});

test("a mesh without normals is shaded flat", async () => {
    const flat = square(GREY, { attributes: { NORMAL: undefined } });
    assertNear((await draw([flat])).middle, (await draw([square(GREY)])).middle);
});
