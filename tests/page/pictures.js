// Makes the README's pictures: node pictures.js FOLDER, and with `page` after it only that of the page.
// The environment variable SN17 names the program. `cargo xtask pictures` runs this.

import { execFileSync } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { DESKTOP, openPage, startBrowser } from "./browser.js";
import { startStudio } from "./studio.js";

const PROGRAM = process.env.SN17 ?? "sn17";
const QUALITY = 80;
/** The edge of one view of an object, in pixels. */
const VIEW_PX = 320;
const AZIMUTHS = ["24", "140"];
/** The library's objects by their tag, the oldest first. */
const PROPS = {
    tavern: ["a wooden barrel", "a blue teapot", "a green chair"],
    harbour: ["a red wooden robot", "a blue sailboat", "a striped lighthouse"],
};

const folder = process.argv[2] ?? ".";
const scratch = await mkdtemp(join(tmpdir(), "sn17-pictures-"));
const browser = await startBrowser();
try {
    if (process.argv[3] !== "page") {
        execFileSync(PROGRAM, ["demo", "--out", "."], { cwd: scratch, stdio: "inherit" });
        await drawObjects(join(folder, "objects.jpg"));
        await drawDuel(join(folder, "duel.jpg"));
    }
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
 * A team's library of procedural objects.
 * @param {string} path
 */
async function drawPage(path) {
    const studio = await startStudio(await mkdtemp(join(scratch, "studio-")), {
        procedural: "builtin:procedural",
    });
    try {
        let key = "";
        for (const [tag, prompts] of Object.entries(PROPS)) {
            key = studio.run("keys", "add", "--owner", key ? "Ann" : "Ben", "--team", "props");
            for (const prompt of prompts) {
                let task = await studio.call(key, "/v1/tasks", {
                    prompt,
                    tags: [tag],
                    seed: 1,
                    queue_secs: 300,
                });
                while (!task.ended_at) {
                    task = await studio.call(key, `${task.url}?wait=50`);
                }
                if (task.failure) {
                    throw new Error(`${prompt}: ${task.failure}`);
                }
            }
        }
        const page = await openPage(browser, { viewport: { width: 1280, height: 690 } });
        await page.goto(`${studio.url}/#key=${key}`);
        await page.getByLabel("What should it be?").fill("a brass lantern\na treasure chest");
        await page.waitForLoadState("networkidle");
        await page
            .locator(".tiles img[src]")
            .nth(Object.values(PROPS).flat().length - 1)
            .waitFor();
        await page.screenshot({ path, quality: QUALITY });
    } finally {
        await studio.stop();
    }
}
