// The viewer's reader of source meshes.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { TEXTURE_PIXELS_MAX, TEXTURES_MAX, TRIANGLES_MAX } from "../../crates/http/assets/viewer-glb.js";
import { openPage, startBrowser } from "./browser.js";
import { glbOf, square } from "./glb-files.js";
import { serveAssets } from "./serve-assets.js";

// biome-ignore format: one corner per triple
const TRIANGLE = { attributes: { POSITION: [[1, 0, 0], [0, 1, 0], [0, 0, 1]] } };

/** @type {Awaited<ReturnType<typeof serveAssets>>} */
let assets;
/** @type {import("playwright-core").Browser} */
let browser;
/** @type {import("playwright-core").Page} */
let page;

before(async () => {
    assets = await serveAssets();
    browser = await startBrowser();
    page = await openPage(browser, { viewport: { width: 1024, height: 1 } });
    await page.goto(`${assets.address}/#/operator`);
});

after(async () => {
    await browser.close();
    assets.close();
});

/** The first part's rounded positions and indices, and the width of the first image. @param {Parameters<typeof glbOf>} file */
function read(...file) {
    return page.evaluate(
        async ({ module, file }) => {
            const { parts, images } = await (await import(module)).readMesh(file.buffer, [0, 1]);
            const positions = parts[0].positions.map(Math.round).join(" ");
            return { positions, indices: parts[0].indices.join(" "), width: images.get(0)?.width };
        },
        { module: `${assets.address}/assets/any/viewer-glb.js`, file: glbOf(...file) },
    );
}

/** @param {(json: any) => unknown} edit */
function readTriangle(edit) {
    return read([TRIANGLE], { edit });
}

test("nested nodes move their mesh, and a cycle ends", async () => {
    const nodes = [
        { translation: [10, 0, 0], children: [1] },
        { mesh: 0, scale: [2, 2, 2], rotation: [0, 0, Math.SQRT1_2, Math.SQRT1_2], children: [0] },
    ];
    assert.equal(
        (await readTriangle((json) => Object.assign(json, { nodes }))).positions,
        "10 2 0 8 0 0 10 0 2",
    );
});

test("a skinned mesh follows its joints, and not its node", async () => {
    // biome-ignore format: one vertex per row of four
    const skinning = { JOINTS_0: Array(3).fill([0, 1, 0, 0]), WEIGHTS_0: [[1, 0, 0, 0], [0, 1, 0, 0], [0.5, 0.5, 0, 0]] };
    const shape = {
        attributes: { ...TRIANGLE.attributes, ...skinning },
        node: { skin: 0, scale: [9, 9, 9] },
    };
    const matrices = [0, -4].map((y) => [1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 1, 0, 0, y, 0, 1]);
    const edit = (/** @type {any} */ json) => {
        json.nodes.push({ children: [2] }, { translation: [20, 4, 0] });
        json.scenes[0].nodes.push(1);
        json.skins[0].joints = [1, 2];
    };
    assert.equal((await read([shape], { matrices, edit })).positions, "1 0 0 20 1 0 10 0 1");
});

test("quantized, interleaved and sparse accessors are read", async () => {
    // The builder writes joints as 16-bit integers, in view 1.
    // biome-ignore format: one vertex per row of four
    const integers = [[65535, 0, 0, 2], [0, 65535, 0, 0], [0, 0, 65535, 0]];
    const shapes = [
        { attributes: { ...TRIANGLE.attributes, JOINTS_0: integers }, node: { scale: [7, 7, 7] } },
    ];
    const quantize = (/** @type {any} */ json) => {
        json.extensionsRequired = ["KHR_mesh_quantization"];
        json.bufferViews[1].byteStride = 8;
        Object.assign(json.accessors[0], { bufferView: 1, componentType: 5123, normalized: true });
    };
    assert.equal((await read(shapes, { edit: quantize })).positions, "7 0 0 0 7 0 0 0 7");
    const indices = { bufferView: 1, byteOffset: 6, componentType: 5123 };
    const sparse = { count: 1, indices, values: { bufferView: 0 } };
    const edit = (/** @type {any} */ json) => Object.assign(json.accessors[0], { sparse });
    assert.equal((await read(shapes, { edit })).positions, "7 0 0 0 7 0 7 0 0");
});

test("strips and fans become triangles", async () => {
    assert.equal((await read([square({}, { mode: 5, indices: undefined })])).indices, "0 1 2 3 2 1");
    assert.equal((await read([square({}, { mode: 6, indices: undefined })])).indices, "0 1 2 0 2 3");
});

test("many textures are scaled down, and too many are rejected", async () => {
    const image = await page.screenshot();
    /** @param {number} count */
    function readTextured(count) {
        const shapes = Array.from({ length: count }, (_, index) => square({ emissiveTexture: { index } }));
        return read(shapes, { images: Array(count).fill(image) });
    }
    assert.equal((await readTextured(1)).width, 1024);
    assert.equal((await readTextured(TEXTURES_MAX)).width, Math.sqrt(TEXTURE_PIXELS_MAX / TEXTURES_MAX));
    await assert.rejects(readTextured(TEXTURES_MAX + 1), /more than 192 textures/);
});

test("a compressed, oversized or damaged mesh is rejected", async () => {
    const withCount = (/** @type {number} */ count) =>
        readTriangle((json) => Object.assign(json.accessors[0], { count }));
    await assert.rejects(withCount(3 * (TRIANGLES_MAX + 1)), /1000001 triangles/);
    await assert.rejects(withCount(3 * TRIANGLES_MAX), /larger than the file/);
    await assert.rejects(read([{ ...TRIANGLE, indices: [0, 1, 3] }]), /index without a vertex/);
    for (const name of ["KHR_draco_mesh_compression", "EXT_meshopt_compression", "KHR_texture_basisu"]) {
        const edit = (/** @type {any} */ json) => Object.assign(json, { extensionsRequired: [name] });
        await assert.rejects(readTriangle(edit), new RegExp(`needs ${name}`));
    }
});
