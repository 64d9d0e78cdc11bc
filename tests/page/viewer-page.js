// A page with nothing but the viewer, and objects to show there.

import { openPage } from "./browser.js";
import { POLICY } from "./serve-assets.js";

/** @typedef {import("../../crates/http/assets/viewer.js").Viewer} Viewer */

/**
 * Opens a page whose whole window is a viewer. Its title lists what the viewer has reported.
 *
 * @param {import("playwright-core").Browser} browser
 * @param {string} address where the assets are
 * @param {import("./browser.js").Device} device
 */
export async function openViewer(browser, address, device) {
    const page = await openPage(browser, device);
    await page.route(`${address}/viewer`, (route) => {
        const headers = { "Content-Security-Policy": POLICY };
        const body = '<!doctype html><meta name="viewport" content="width=device-width"><canvas></canvas>';
        return route.fulfill({ contentType: "text/html", headers, body });
    });
    await page.goto(`${address}/viewer`);
    const viewer = await page.evaluateHandle(
        /** @returns {Promise<Viewer>} */ async (module) => {
            const { Viewer } = await import(module);
            const canvas = document.querySelector("canvas") ?? document.createElement("canvas");
            document.body.style.margin = "0";
            Object.assign(canvas.style, { display: "block", width: "100vw", height: "100vh" });
            /** @param {string} event */
            const note = (event) => {
                document.title += document.title === "" ? event : `, ${event}`;
            };
            return new Viewer(canvas, {
                onFirstFrame: () => note("shown"),
                onTurning: (/** @type {boolean} */ isTurning) => note(isTurning ? "turning" : "still"),
                onLost: () => note("lost"),
            });
        },
        "/assets/0/viewer.js",
    );
    return { page, viewer };
}

/**
 * @param {import("playwright-core").JSHandle<Viewer>} viewer
 * @param {Buffer} file
 */
export function show(viewer, file) {
    return viewer.evaluate((viewer, { buffer }) => viewer.show(buffer), new Uint8Array(file));
}

/**
 * A ball of splats, as an SPZ file without its zstd layer. Its colours change from side to side. Opacities,
 * shapes and directions are random, but the same every time.
 *
 * @param {number} count
 * @param {[number, number]} scales smallest and largest standard deviation; the ball's radius is 1
 */
export function ball(count, [smallest, largest]) {
    let state = 1;
    const random = () => {
        state = (state * 48271) % 0x7fffffff;
        return state / 0x7fffffff;
    };
    const fractionalBits = 16;
    const header = Buffer.alloc(16);
    header.write("NGSP");
    header.writeUInt32LE(2, 4);
    header.writeUInt32LE(count, 8);
    header.writeUInt8(fractionalBits, 13);

    const positions = Buffer.alloc(9 * count);
    const colors = Buffer.alloc(3 * count);
    for (let splat = 0; splat < count; splat++) {
        const [y, angle] = [2 * random() - 1, 2 * Math.PI * random()];
        const width = Math.sqrt(1 - y * y);
        for (const [axis, coordinate] of [width * Math.sin(angle), y, width * Math.cos(angle)].entries()) {
            positions.writeIntLE(Math.round(coordinate * 2 ** fractionalBits), 9 * splat + 3 * axis, 3);
            colors.writeUInt8(108 + 80 * coordinate + 40 * random(), 3 * splat + axis);
        }
    }
    const scale = () => 16 * (10 + Math.log(smallest) + random() * Math.log(largest / smallest));
    const opacities = Uint8Array.from({ length: count }, () => 256 * random());
    const scales = Uint8Array.from({ length: 3 * count }, scale);
    const rotations = Uint8Array.from({ length: 3 * count }, () => 256 * random());
    return Buffer.concat([header, positions, opacities, colors, scales, rotations]);
}
