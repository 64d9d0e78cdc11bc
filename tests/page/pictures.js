// Makes the README's pictures: node pictures.js FOLDER, and with `page` after it only that of the page.
// The environment variable SN17 names the program. `cargo xtask pictures` runs this.

import { execFileSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { openPage, startBrowser } from "./browser.js";
import { startServer, startStudio } from "./studio.js";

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
/** The competition's miners and their generators. */
const MINERS = { ada: "procedural", bo: "blur=0.5", cy: "noise=0.3", di: "floaters=0.3" };
const COMPETITION = {
    miners: { cooldown_secs: 10, throttle_secs: 0, penalty_secs: 0, text_share: 1 },
    duels: { start_delay_secs: 0, slots: 0 },
};
const DUELS = 12;
const DUELS_WITHIN_MS = 900_000;
/** The size of each of the competition's two views. */
const HALF = { width: 760, height: 596 };

// The networks get their own home folders, but must not download the models again.
process.env.XDG_CACHE_HOME ??= join(homedir(), ".cache");
const folder = process.argv[2] ?? ".";
const scratch = await mkdtemp(join(tmpdir(), "sn17-pictures-"));
const browser = await startBrowser();
try {
    if (process.argv[3] !== "page") {
        execFileSync(PROGRAM, ["demo", "--out", "."], { cwd: scratch, stdio: "inherit" });
        await drawObjects(join(folder, "objects.jpg"));
        await drawCompetition(join(folder, "competition.jpg"));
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
 * The leaderboard and a duel of a running competition, side by side.
 * @param {string} path
 */
async function drawCompetition(path) {
    const home = await mkdtemp(join(scratch, "competition-"));
    await writeFile(join(home, "prompts.txt"), Object.values(PROPS).flat().join("\n"));
    const network = await startServer(home, COMPETITION, ["--competition", "--prompts", "prompts.txt"]);
    const miners = Object.entries(MINERS).map(([name, generator]) => {
        const invitation = network.run("miners", "invite", name).split(" ").slice(1);
        return network.start(...invitation, "--generator", `builtin:${generator}`, "--no-score");
    });
    try {
        const duel = await decidedDuel(network.url);
        const page = await openPage(browser, { viewport: HALF });
        const halves = [];
        for (const view of ["miners", `duels/${duel}`]) {
            await page.goto("about:blank");
            await page.goto(`${network.url}/#/${view}`, { waitUntil: "networkidle" });
            halves.push(`<img src="data:image/png;base64,${(await page.screenshot()).toString("base64")}">`);
        }
        const both = await openPage(browser, { viewport: { ...HALF, width: 2 * HALF.width } });
        await both.setContent(`<body style="margin: 0; display: flex">${halves.join("")}</body>`);
        await both.screenshot({ path, quality: QUALITY });
    } finally {
        for (const miner of miners) {
            miner.kill();
        }
        await network.stop();
    }
}

/**
 * Waits until the ratings have moved, and returns the nonce of a duel that has two results and a winner.
 * @param {string} url
 */
async function decidedDuel(url) {
    for (const end = Date.now() + DUELS_WITHIN_MS; Date.now() < end; await pause(2000)) {
        /** @type {{ duels: { timestamp_nonce: number, winner: number, left: { score: number | null }, right: { score: number | null } }[] }} */
        const { duels } = await (await fetch(`${url}/duels`)).json();
        const decided = duels.find(({ winner, left, right }) => winner > 0 && left.score && right.score);
        if (decided && duels.length >= DUELS) {
            return decided.timestamp_nonce;
        }
    }
    throw new Error(`fewer than ${DUELS} duels were judged in time`);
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
