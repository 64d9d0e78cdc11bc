// The viewer's reader of generators' meshes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { TEXTURES_MAX, TRIANGLES_MAX } from "../../crates/page/assets/viewer-glb.js";
import { openPage, startBrowser } from "./browser.js";
import { serveAssets } from "./serve-assets.js";

/** Three corners, each a position and then a red colour in four bytes. */
const VERTICES = Buffer.concat(
    [
        [1, 0, 0],
        [0, 1, 0],
        [0, 0, 1],
    ].flatMap((position) => [Buffer.from(Float32Array.from(position).buffer), Buffer.from([255, 0, 0, 255])]),
);
const POSITIONS = { bufferView: 0, componentType: 5126, type: "VEC3", count: 3 };

/** @type {(changes: object, png: Buffer) => Uint8Array<ArrayBuffer>} */
function triangle(changes, png) {
    const json = JSON.stringify({
        scenes: [{ nodes: [0] }],
        nodes: [
            { translation: [10, 0, 0], children: [1] },
            { mesh: 0, scale: [2, 2, 2], rotation: [0, 0, Math.SQRT1_2, Math.SQRT1_2] },
        ],
        meshes: [{ primitives: [{ attributes: { POSITION: 0, COLOR_0: 1 } }] }],
        accessors: [POSITIONS, { ...POSITIONS, byteOffset: 12, componentType: 5121, normalized: true }],
        bufferViews: [
            { byteLength: 48, byteStride: 16 },
            { byteOffset: 48, byteLength: png.length },
        ],
        ...changes,
    });
    const head = Buffer.alloc(20);
    head.writeUInt32LE(json.length, 12);
    return new Uint8Array(Buffer.concat([head, Buffer.from(json), Buffer.alloc(8), VERTICES, png]));
}

/** @param {number} count */
function textures(count) {
    const indices = [...Array(count).keys()];
    return {
        meshes: [{ primitives: indices.map((material) => ({ material, attributes: { POSITION: 0 } })) }],
        materials: indices.map((index) => ({ pbrMetallicRoughness: { baseColorTexture: { index } } })),
        textures: indices.map((source) => ({ source })),
        images: indices.map(() => ({ bufferView: 1 })),
    };
}

test("a GLB is read with its nodes and colours, within limits", async (context) => {
    const assets = await serveAssets();
    context.after(assets.close);
    const browser = await startBrowser();
    context.after(() => browser.close());
    const page = await openPage(browser, { viewport: { width: 16, height: 16 } });
    const module = `${assets.address}/assets/any/viewer-glb.js`;
    await page.goto(`${assets.address}/#/operator`);
    const png = await page.screenshot();
    const firstCorner = (/** @type {object} */ changes) =>
        page.evaluate(
            async ({ module, file }) => {
                const { parts } = await (await import(module)).readMesh(file.buffer);
                return parts[0].corners.slice(0, 12).map(Math.round).join(" ");
            },
            { module, file: triangle(changes, png) },
        );

    assert.equal(await firstCorner({}), "10 2 0 0 0 0 0 0 1 0 0 1");
    assert.match(await firstCorner({ nodes: [{ mesh: 0, children: [0] }] }), /^1 0 0/);
    await firstCorner(textures(TEXTURES_MAX));
    await assert.rejects(firstCorner(textures(TEXTURES_MAX + 1)), /more than 32 textures/);
    await assert.rejects(
        firstCorner({ accessors: [{ ...POSITIONS, count: 3 * (TRIANGLES_MAX + 1) }] }),
        /1000001 triangles/,
    );
    await assert.rejects(
        firstCorner({ extensionsRequired: ["KHR_draco_mesh_compression"] }),
        /needs KHR_draco/,
    );
});
