// Makes the README's pictures from the demo: node pictures.js FOLDER. The environment variable SN17 names the program.
// `cargo xtask pictures` runs this.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";

import { colors, DESKTOP, openPage, startBrowser } from "./browser.js";

const PROGRAM = process.env.SN17 ?? "sn17";
const QUALITY = 80;
/** The edge of one view of an object, in pixels. */
const VIEW_PX = 320;
const AZIMUTHS = ["24", "140"];
/** A canvas with more colours than this shows an object, and not only its background. */
const BACKGROUND_COLORS_MAX = 500;
const DRAWN_WITHIN_MS = 300_000;
const RELOAD_AFTER_MS = 20_000;

const folder = process.argv[2] ?? ".";
const scratch = await mkdtemp(join(tmpdir(), "sn17-pictures-"));
const browser = await startBrowser();
try {
    execFileSync(PROGRAM, ["demo", "--out", "."], { cwd: scratch, stdio: "inherit" });
    await drawObjects(join(folder, "objects.jpg"));
    await drawDuel(join(folder, "duel.jpg"));
    await drawPage(join(folder, "page.jpg"));
} finally {
    await browser.close();
    await rm(scratch, { recursive: true });
}

/**
 * The demo's two results, each from two sides.
 * @param {string} path
 */
async function drawObjects(path) {
    const views = ["text-result.spz", "image-result.spz"].flatMap((file) =>
        AZIMUTHS.map((azimuth) => {
            const options = ["--size", `${VIEW_PX}`, "--azimuth", azimuth, "-o", "-"];
            const png = execFileSync(PROGRAM, ["render", file, ...options], { cwd: scratch });
            return `<img src="data:image/png;base64,${png.toString("base64")}">`;
        }),
    );
    const page = await openPage(browser, { viewport: { width: views.length * VIEW_PX, height: VIEW_PX } });
    await page.setContent(`<body style="margin: 0; display: flex">${views.join("")}</body>`);
    await page.screenshot({ path, quality: QUALITY });
}

/**
 * The demo's own picture of its duel, as a JPEG.
 * @param {string} path
 */
async function drawDuel(path) {
    const png = await readFile(join(scratch, "duel.png"));
    const page = await openPage(browser, DESKTOP);
    await page.setContent(`<img src="data:image/png;base64,${png.toString("base64")}">`);
    await page.locator("img").screenshot({ path, quality: QUALITY });
}

/**
 * The page of `sn17 demo --open`, as a visitor without a key first sees it.
 * @param {string} path
 */
async function drawPage(path) {
    // The demo would also open the user's own browser.
    await writeFile(join(scratch, "xdg-open"), "#!/bin/sh\n", { mode: 0o755 });
    const demo = spawn(PROGRAM, ["demo", "--open"], {
        cwd: scratch,
        env: { ...process.env, PATH: `${scratch}${delimiter}${process.env.PATH}` },
        stdio: ["ignore", "pipe", "inherit"],
    });
    const exit = once(demo, "exit");
    try {
        const address = await pageAddress(demo.stdout);
        // An object that does not turn looks the same in each run.
        const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
        await visitUntilDrawn(page, new URL("/", address).href);
        await page.screenshot({ path, quality: QUALITY });
    } finally {
        demo.kill();
        await exit;
    }
}

/**
 * The address that the demo prints once there is something to see.
 * @param {import("node:stream").Readable} output
 */
async function pageAddress(output) {
    for await (const line of createInterface(output)) {
        console.log(line.replace(/#key=.*/, ""));
        const address = line.match(/^page +(http\S+)/)?.[1];
        if (address) {
            return address;
        }
    }
    throw new Error("the demo has ended before it named its page");
}

/**
 * Opens the page until its canvas shows an object. On a busy machine the demo names its page before it has any.
 * @param {import("playwright-core").Page} page
 * @param {string} address
 */
async function visitUntilDrawn(page, address) {
    const canvas = page.locator("canvas").first();
    let reloadAt = 0;
    for (const end = Date.now() + DRAWN_WITHIN_MS; Date.now() < end; await pause(500)) {
        if (await canvas.isVisible()) {
            if ((await colors(canvas)) > BACKGROUND_COLORS_MAX) {
                return;
            }
        } else if (Date.now() >= reloadAt) {
            await page.goto(address);
            reloadAt = Date.now() + RELOAD_AFTER_MS;
        }
    }
    throw new Error(`the page at ${address} shows no object on a canvas`);
}
