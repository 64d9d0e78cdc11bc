// Starts Chromium for the tests of the page.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { chromium } from "playwright-core";

/** @typedef {import("playwright-core").BrowserContextOptions} Device */

/** Timeout of each step of a test. WebGL in software shares the processors with the other suites. */
const STEP_TIMEOUT_MS = 240_000;

/** @type {Device} */
export const DESKTOP = { viewport: { width: 1280, height: 800 } };

/** @type {Device} */
export const PHONE = {
    viewport: { width: 390, height: 844 },
    deviceScaleFactor: 2,
    hasTouch: true,
    isMobile: true,
};

/**
 * Starts a browser. Close it after the tests: `after(() => browser.close())`. If the process is ended before,
 * the browser ends with it.
 */
export function startBrowser() {
    return chromium.launch({
        executablePath: process.env.SN17_CHROMIUM ?? "/usr/bin/chromium",
        // WebGL without a GPU.
        args: ["--use-angle=swiftshader", "--enable-unsafe-swiftshader"],
    });
}

/**
 * Opens an empty page with storage of its own. The test fails if a script of the page throws, or if the page
 * violates its content security policy.
 *
 * @param {import("playwright-core").Browser} browser
 * @param {Device} [device] `DESKTOP` or `PHONE`, also with changes: `{ ...PHONE, colorScheme: "dark" }`
 */
export async function openPage(browser, device = DESKTOP) {
    const context = await browser.newContext(device);
    context.setDefaultTimeout(STEP_TIMEOUT_MS);
    const page = await context.newPage();
    page.on("pageerror", (error) => {
        throw error;
    });
    page.on("console", (message) => {
        if (message.text().includes("Content Security Policy")) {
            throw new Error(message.text());
        }
    });
    return page;
}

/**
 * How many colours something has on the screen. An empty canvas has one.
 * @param {import("playwright-core").Locator} locator
 */
export async function colors(locator) {
    const png = new Uint8Array(await locator.screenshot());
    return locator.evaluate(async (_, png) => {
        const bitmap = await createImageBitmap(new Blob([png]));
        const context = new OffscreenCanvas(bitmap.width, bitmap.height).getContext("2d");
        context?.drawImage(bitmap, 0, 0);
        const pixels = context?.getImageData(0, 0, bitmap.width, bitmap.height).data.buffer;
        return new Set(new Uint32Array(pixels ?? new ArrayBuffer(0))).size;
    }, png);
}

/**
 * Fails if axe-core finds anything.
 * @param {import("playwright-core").Page} page
 * @param {string} view
 */
export async function expectNoBarriers(page, view) {
    await page.evaluate(await readFile("node_modules/axe-core/axe.min.js", "utf8"));
    /** @type {import("axe-core").Result[]} */
    const found = await page.evaluate("axe.run().then((result) => result.violations)");
    const words = found.map(({ id, nodes }) => `${id}: ${nodes.map((node) => node.html).join()}`);
    assert.deepEqual(words, [], view);
}

/** The file that an action downloads. @type {(page: import("playwright-core").Page, action: () => Promise<void>) => Promise<{ name: string, content: Buffer }>} */
export async function saved(page, action) {
    const [download] = await Promise.all([page.waitForEvent("download"), action()]);
    return { name: download.suggestedFilename(), content: await readFile(await download.path()) };
}
