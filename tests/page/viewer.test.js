import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { gzipSync } from "node:zlib";
import { SplatFile } from "../../crates/http/assets/splat-file.js";
import { PHONE, startBrowser } from "./browser.js";
import { serveAssets } from "./serve-assets.js";
import { ball, openViewer, show } from "./viewer-page.js";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("playwright-core").JSHandle<import("./viewer-page.js").Viewer>} Viewer */
/** @typedef {{ azimuth: number, elevation: number, distance: number }} View */

/** The view of the network's front pictures. */
const FRONT = { azimuth: 24, elevation: -15, distance: 2.5 };
/** Width and height of the pictures that are compared. */
const SIZE_PX = 518;
/** Small, because it is drawn without a GPU. */
const WINDOW = { viewport: { width: 400, height: 400 } };
const OBJECT = ball(500, [0.02, 0.1]);

const server = await serveAssets();
const browser = await startBrowser();
after(async () => {
    await browser.close();
    server.close();
});

/**
 * @param {import("./browser.js").Device} device
 * @param {"reduce" | "no-preference"} [reducedMotion] By default the object does not turn by itself.
 */
const open = (device, reducedMotion = "reduce") =>
    openViewer(browser, server.address, { ...device, reducedMotion });

const skip = process.env.SN17 === undefined && "SN17, the path of the program, is not set";

for (const [name, object] of /** @type {const} */ ([
    ["small splats", ball(5000, [0.01, 0.03])],
    ["large splats", ball(1000, [0.02, 0.2])],
])) {
    test(`${name} look as \`sn17 render\` draws them`, { skip }, async () => {
        const { page, viewer } = await open(WINDOW);
        await show(viewer, object);
        for (const view of [FRONT, { azimuth: 200, elevation: 40, distance: 1.8 }]) {
            await viewer.evaluate((viewer, view) => viewer.setView(view), view);
            const expected = await pixels(page, await render(object, view));
            const { decibels, alike } = compare(await picture(page, viewer), expected);
            assert.ok(decibels >= 55 && alike >= 0.99, JSON.stringify({ view, decibels, alike }));
        }
    });
}

test("SPZ version 1 has positions in floats of 16 bits", () => {
    const file = Buffer.from(
        "4e475350 01000000 01000000 00000000 003c 00c0 0180 00000000000000000000".replaceAll(" ", ""),
        "hex",
    );
    const splats = new SplatFile(new Uint8Array(file).buffer);
    assert.deepEqual(
        [0, 1, 2].map((axis) => splats.position(0, axis)),
        [1, -2, -(2 ** -24)],
    );
});

test("a file that is foreign, cut or empty gives an error that says so", async () => {
    const { viewer } = await open(WINDOW);
    const version3 = Buffer.from(OBJECT);
    version3.writeUInt32LE(3, 4);
    for (const [file, message] of /** @type {const} */ ([
        [Buffer.alloc(0), /not an SPZ file/],
        [gzipSync(OBJECT), /not an SPZ file/],
        [OBJECT.subarray(0, 15), /not an SPZ file/],
        [OBJECT.subarray(0, -1), /damaged: its 500 splats need 9516 bytes, and it has 9515/],
        [Buffer.concat([OBJECT, OBJECT]), /damaged/],
        [version3, /This is SPZ version 3/],
        [ball(0, [1, 1]), /no splats/],
        [ball(1, [1, 1]), /it has no size/],
    ])) {
        await assert.rejects(show(viewer, file), message);
    }
    await show(viewer, OBJECT);
});

test("the mouse turns, zooms and moves the object", async () => {
    const { page, viewer } = await open(WINDOW);
    await show(viewer, OBJECT);
    await expectView(viewer, FRONT);
    await drag(page, "left", [200, 200], [300, 150]);
    await expectView(viewer, { azimuth: 339, elevation: 7.5, distance: 2.5 });
    await page.mouse.wheel(0, 500);
    await expectView(viewer, { azimuth: 339, elevation: 7.5, distance: 4.12 });
    await drag(page, "right", [0, 200], [399, 200]);
    const isWhite = (await picture(page, viewer)).every((value) => value === 255);
    assert.ok(isWhite, "the object has left the picture");
});

test("keys turn, zoom and move the object", async () => {
    const { page, viewer } = await open(WINDOW);
    await show(viewer, OBJECT);
    await page.keyboard.press("Tab");
    for (const [key, azimuth, elevation, distance] of /** @type {const} */ ([
        ["ArrowLeft", 34, -15, 2.5],
        ["ArrowDown", 34, -25, 2.5],
        ["+", 34, -25, 2.25],
        ["-", 34, -25, 2.5],
        ["+", 34, -25, 2.25],
        ["f", 34, -25, 2.5],
        ["r", 24, -15, 2.5],
    ])) {
        await page.keyboard.press(key);
        await expectView(viewer, { azimuth, elevation, distance });
    }
    const before = await picture(page, viewer);
    await page.keyboard.press("Shift+ArrowLeft");
    assert.ok(compare(before, await picture(page, viewer)).decibels < 20, "the object has moved");
});

test("one finger turns the object, two zoom", async () => {
    const { page, viewer } = await open(PHONE);
    await show(viewer, OBJECT);
    const session = await page.context().newCDPSession(page);
    /**
     * @param {"touchStart" | "touchMove" | "touchEnd"} type
     * @param {[number, number][]} fingers
     */
    const touch = (type, ...fingers) => {
        const touchPoints = fingers.map(([x, y], id) => ({ x, y, id }));
        return session.send("Input.dispatchTouchEvent", { type, touchPoints });
    };
    await touch("touchStart", [100, 400]);
    await touch("touchMove", [230, 400]);
    await touch("touchEnd");
    await expectView(viewer, { azimuth: 324, elevation: -15, distance: 2.5 });
    await touch("touchStart", [150, 400], [250, 400]);
    await touch("touchMove", [100, 400], [300, 400]);
    await touch("touchEnd");
    await expectView(viewer, { azimuth: 324, elevation: -15, distance: 1.25 });
});

test("the object turns by itself until somebody moves it", async () => {
    const { page, viewer } = await open(WINDOW, "no-preference");
    await show(viewer, OBJECT);
    await page.waitForFunction((viewer) => viewer.getView().azimuth > 26, viewer);
    await page.keyboard.press("Tab");
    await page.keyboard.press("r");
    assert.equal(await page.title(), "shown, still");
    await page.waitForTimeout(200);
    await expectView(viewer, FRONT);
});

test("the page learns that the browser has taken back the GPU", async () => {
    const { page, viewer } = await open(WINDOW);
    await show(viewer, OBJECT);
    await page.evaluate(() => {
        const gl = document.querySelector("canvas")?.getContext("webgl2");
        gl?.getExtension("WEBGL_lose_context")?.loseContext();
    });
    await page.waitForFunction(() => document.title === "shown, lost");
});

/**
 * @param {Viewer} viewer
 * @param {View} expected to two decimals
 */
async function expectView(viewer, expected) {
    const { azimuth, elevation, distance } = await viewer.evaluate((viewer) => viewer.getView());
    const [a, e, d] = [azimuth, elevation, distance].map((value) => Number(value.toFixed(2)));
    assert.deepEqual({ azimuth: a, elevation: e, distance: d }, expected);
}

/**
 * @param {Page} page
 * @param {"left" | "right"} button
 * @param {[number, number]} from
 * @param {[number, number]} to
 */
async function drag(page, button, from, to) {
    await page.mouse.move(...from);
    await page.mouse.down({ button });
    await page.mouse.move(...to, { steps: 4 });
    await page.mouse.up({ button });
}

/**
 * The pixels of the viewer's picture.
 *
 * @param {Page} page
 * @param {Viewer} viewer
 */
async function picture(page, viewer) {
    const png = await viewer.evaluate(async (viewer, size) => {
        const blob = await viewer.toPng(size, size);
        return new Uint8Array(await blob.arrayBuffer());
    }, SIZE_PX);
    return pixels(page, png);
}

/**
 * Red, green, blue and opacity of each pixel of a picture, 0 to 255.
 *
 * @param {Page} page
 * @param {Uint8Array<ArrayBuffer>} png
 */
function pixels(page, png) {
    return page.evaluate(async (png) => {
        const bitmap = await createImageBitmap(new Blob([png]));
        const context = new OffscreenCanvas(bitmap.width, bitmap.height).getContext("2d");
        context?.drawImage(bitmap, 0, 0);
        return context?.getImageData(0, 0, bitmap.width, bitmap.height).data ?? new Uint8ClampedArray();
    }, new Uint8Array(png));
}

/**
 * The peak signal-to-noise ratio of two pictures, and the share of values that differ by 1 at most.
 *
 * @param {Uint8ClampedArray} a
 * @param {Uint8ClampedArray} b
 */
function compare(a, b) {
    assert.equal(a.length, b.length);
    let [squares, alike] = [0, 0];
    a.forEach((value, index) => {
        const difference = value - (b[index] ?? 0);
        squares += difference ** 2;
        alike += Math.abs(difference) <= 1 ? 1 : 0;
    });
    // The opacity, a quarter of the values, is the same in all pictures.
    const values = 0.75 * a.length;
    return { decibels: 10 * Math.log10((255 ** 2 * values) / squares), alike: alike / a.length };
}

/**
 * The picture that the program `sn17` draws of an object, as a PNG file.
 *
 * @param {Buffer} object
 * @param {View} view
 */
async function render(object, { azimuth, elevation, distance }) {
    const folder = await mkdtemp(join(tmpdir(), "sn17-viewer-"));
    try {
        const [input, output] = [join(folder, "object.spz"), join(folder, "object.png")];
        // With gzip around it, this is an SPZ file as Niantic writes them.
        await writeFile(input, gzipSync(object));
        const view = [`--azimuth=${azimuth}`, `--elevation=${elevation}`, `--radius=${distance}`];
        const args = ["render", input, `--output=${output}`, `--size=${SIZE_PX}`, ...view];
        execFileSync(process.env.SN17 ?? "sn17", args, { stdio: "pipe" });
        return new Uint8Array(await readFile(output));
    } finally {
        await rm(folder, { recursive: true });
    }
}
