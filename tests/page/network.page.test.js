// Every view, with what a running network has to show. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, afterEach, before, describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { colors, DESKTOP, expectNoBarriers, openPage, PHONE, startBrowser } from "./browser.js";
import { serveAssets } from "./serve-assets.js";

/** @typedef {import("playwright-core").Page} Page */

const PROGRAM = process.env.SN17 ?? "";
const skip = PROGRAM === "" && "SN17, the path of the program, is not set";
/** If this became markup anywhere, the page would say so in the console. */
const PROMPT = `<img src=x onerror=console.error(1)> a <b>red</b> robot`;
const STRANGER = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
/** How the network behaves: everything is accepted, and the two miners meet at once. */
const POLICY = {
    miners: { cooldown_secs: 6, throttle_secs: 1, text_share: 1 },
    submissions: { threshold: 0 },
    duels: { start_delay_secs: 0, slots: 0 },
    tasks: { first_result_secs: 2 },
};
/** Results are rendered and scored within this, even on a machine that has much else to do. */
const READY_WITHIN_MS = 240_000;

describe("the page of a running network", { skip }, () => {
    /** @type {Awaited<ReturnType<typeof startNetwork>>} */
    let network;
    /** @type {import("playwright-core").Browser} */
    let browser;
    before(async () => {
        network = await startNetwork();
        browser = await startBrowser();
    });
    after(async () => {
        await browser?.close();
        await network?.stop();
    });

    /** @type {string[]} Errors in the browser's console. */
    const complaints = [];
    afterEach(() => assert.deepEqual(complaints.splice(0), []));

    /** Opens a view with the API key. */
    async function open(view = "#/", device = DESKTOP) {
        const page = await openPage(browser, { ...device, reducedMotion: "reduce" });
        page.on("console", (message) => {
            if (message.type() === "error") {
                complaints.push(message.text());
            }
        });
        await page.goto(`${network.page}/#key=${network.key}/`);
        await page.evaluate((view) => location.assign(view), view);
        return page;
    }

    for (const [name, device] of /** @type {const} */ ([
        ["on a desktop in the light", DESKTOP],
        ["on a phone in the dark", { ...PHONE, colorScheme: "dark" }],
    ])) {
        test(`every view has its content and no barrier ${name}`, async () => {
            const { task, duel, miner } = network;
            for (const [view, content] of /** @type {const} */ ([
                ["#/", PROMPT],
                [`#/tasks/${task}`, "Download SPZ"],
                ["#/duels", "against"],
                [`#/duels/${duel}`, "Why"],
                ["#/miners", "Reward share"],
                [`#/miners/${miner}`, "Last duels"],
                ["#/operator", "Admin key"],
                ["#/api", "Create a task"],
            ])) {
                const page = await open(view, device);
                await page.getByText(content).first().waitFor();
                await expectNoBarriers(page, view);
                await page.context().close();
            }
        });
    }

    test("a first visit shows a winner that turns, and asks for the same again", async () => {
        const page = await openPage(browser, { viewport: { width: 640, height: 800 } });
        const { winners } = await (await page.request.get(`${network.page}/duels/gallery`)).json();
        // The last one is not the one that is shown first, if there are several.
        const { prompt, uid } = winners.at(-1);
        await page.goto(network.page);
        const large = page.getByRole("region", { name: "An object" });
        await large.getByRole("button", { name: "Stop turning" }).click();
        await page.getByRole("button", { name: `${prompt} Miner ${uid} synthetic weights` }).click();
        await large.getByRole("heading", { name: prompt }).waitFor();
        await large.getByText("synthetic weights").waitFor();
        await large.getByText("to turn").waitFor();
        await until(async () => assert.ok((await colors(large.locator("canvas"))) > 1000));
        await large.getByRole("button", { name: "Ask for this" }).click();
        assert.equal(await page.getByLabel("What should it be?").inputValue(), prompt);
        assert.equal(await page.getByText(PROMPT).count(), 0, "a client's prompt");
        await expectNoBarriers(page, "a first visit");
        await page.context().close();
    });

    test("a miner's results can be read, also as CSV, and its alerts as a feed", async () => {
        const page = await open(`#/miners/${network.miner}`);
        await page.getByRole("region", { name: "Verdicts" }).getByText("Accepted").first().waitFor();
        const picture = page.getByRole("img", { name: "The result" }).first();
        const width = await picture.evaluate(async (/** @type {HTMLImageElement} */ image) => {
            await image.decode();
            return image.naturalWidth;
        });
        assert.equal(width, 129);
        const behind = async (/** @type {string} */ name) => {
            const address = await page.getByRole("link", { name }).getAttribute("href");
            return (await fetch(`${network.page}${address}`)).text();
        };
        assert.match(await behind("All results as CSV"), /^number,time,.*\r\n\d+,/);
        assert.match(await behind("Follow them as a feed"), /<feed xmlns=/);
    });

    test("a miner's page has its session, and differs from an unregistered hotkey's page", async () => {
        const page = await open("#/miners/1");
        await page.getByText(network.miner, { exact: true }).waitFor();
        await page.getByText("Last pull").waitFor();
        await page.getByRole("img", { name: /The last \d+ scores/ }).waitFor();
        await page.evaluate((hotkey) => location.assign(`#/miners/${hotkey}`), STRANGER);
        await page.getByText("This hotkey is not registered here.").waitFor();
        assert.equal(await page.getByText("Last pull").count(), 0);
    });

    test("a miner's page totals its losses, marks rejections and draws its earnings", async () => {
        const page = await open();
        const time = Math.floor(Date.now() / 3_600_000) * 3600;
        const past = { time, task: "duel", prompt: PROMPT, picture: null, cooldown_secs: 300 };
        const lost = {
            ...past,
            verdict: "accepted",
            score: 0.8,
            diagnosis: { summary: "low quality: no texture", remedy: "check it with `sn17 score`" },
            duel: { nonce: 1, outcome: "lost", reason: PROMPT },
        };
        const diagnosis = { summary: "an invalid file", remedy: "convert it" };
        const rejected = { ...past, verdict: "rejected", score: null, reason: "no splats", diagnosis };
        const history = { verdicts: [rejected, lost, lost], next: null, alerts: [] };
        await page.route(/\/v1\/miners\//, (route) => route.fulfill({ json: history }));
        const earnings = [{ at: time, reward: 3000, weight: 0.25 }];
        await page.route(/\/history$/, (route) => route.fulfill({ json: { duels: [], earnings } }));
        await page.evaluate((hotkey) => location.assign(`#/miners/${hotkey}`), network.miner);

        const losses = page.getByRole("region", { name: "Losses by cause" });
        await losses.waitFor();
        assert.deepEqual(await losses.getByRole("cell").allTextContents(), [
            ...["low quality: no texture", "0", "2", "check it with sn17 score"],
            ...["an invalid file", "1", "0", "convert it"],
        ]);
        await page.getByText(`Duel lost: it ${PROMPT}`).first().waitFor();
        const mark = page.getByRole("img", { name: /The last 3 scores/ }).locator("rect.pale");
        assert.ok(Number(await mark.getAttribute("height")) > 50, "a rejection without a score is visible");
        await page.getByRole("img", { name: "Reward, at most 3K" }).waitFor();
        await page.getByRole("img", { name: "Weight, at most 25 %" }).waitFor();
        await expectNoBarriers(page, "a miner's losses");
        await page.context().close();
    });

    test("words become an object, which can be turned, compared, downloaded and deleted", async () => {
        const page = await open();
        await page.getByLabel("What should it be?").fill("a blue boat");
        await page.getByLabel("Number of results").selectOption("1");
        await page.getByRole("button", { name: "Make it" }).click();
        await page.getByRole("heading", { name: "a blue boat", level: 1 }).waitFor();
        assert.match(page.url(), /#\/tasks\/[0-9a-f-]{36}$/);
        await page.getByText("Done:").waitFor();
        await page.getByText("Drag to turn").waitFor();

        const loaded = page.waitForEvent("download");
        await page.getByRole("button", { name: "Download SPZ" }).click();
        assert.equal((await loaded).suggestedFilename(), "a-blue-boat.spz");

        await page.getByRole("button", { name: "Delete" }).click();
        await page.getByRole("button", { name: "Delete forever" }).click();
        await page.getByRole("heading", { name: "Your objects" }).waitFor();
        await page.getByText(PROMPT).waitFor();
        assert.equal(await page.getByText("a blue boat").count(), 0);
    });

    test("a picture is a wish, too, which can be cancelled", async () => {
        const page = await open();
        const buffer = await page.screenshot();
        const picker = page.getByLabel("Images", { exact: true });
        await picker.setInputFiles({ name: "boat.png", mimeType: "image/png", buffer });
        await page.getByText("boat.png,").waitFor();
        await page.getByRole("button", { name: "Make it" }).click();
        await page.getByRole("heading", { name: "From an image", level: 1 }).waitFor();
        await page.getByRole("button", { name: "Cancel" }).click();
        await page.getByText("This was cancelled.").waitFor();
    });

    test("the key is asked for, tried, kept in the tab and forgotten", async () => {
        const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
        await page.goto(network.page);
        await page.getByRole("button", { name: "Log in" }).click();
        const dialog = page.getByRole("dialog");
        await dialog.getByLabel("API key").fill("00000000-0000-4000-8000-000000000000");
        await page.keyboard.press("Enter");
        await dialog.getByRole("alert").getByText("key").waitFor();
        await dialog.getByLabel("API key").fill(network.key.replace("-", "\u200b-"));
        await page.keyboard.press("Enter");
        await dialog.getByRole("alert").getByText("Character 9 is U+200B, which is invisible").waitFor();
        await dialog.getByLabel("API key").fill(`\u202a ${network.key}\u200b`);
        await page.keyboard.press("Enter");
        await page.getByText(PROMPT).waitFor();
        await page.reload();
        await page.getByText(PROMPT).waitFor();
        await page.getByRole("button", { name: "tester" }).click();
        await dialog.getByText("Your key belongs to tester").waitFor();
        await dialog.getByRole("button", { name: "Log out" }).click();
        await page.getByText(PROMPT).waitFor({ state: "detached" });
    });

    test("a key in the address is taken over and removed from there", async () => {
        const page = await open();
        await page.getByText(PROMPT).waitFor();
        assert.equal(page.url(), `${network.page}/#/`);
    });

    test("a proxy's wish to wait is told in seconds, also if it names a date", async () => {
        const page = await open();
        const date = "Sun, 06 Nov 1994 08:49:37 GMT";
        for (const asked of ["25", "Sun, 06 Nov 1994 08:50:02 GMT"]) {
            const headers = { date, "retry-after": asked };
            await page.route(/\/v1\/tasks\/busy/, (route) =>
                route.fulfill({ status: 503, headers, body: "busy" }),
            );
            await page.evaluate((asked) => location.assign(`#/tasks/busy${asked.length}`), asked);
            await page.getByText("Busy. Try again in 25 seconds.").waitFor();
            await page.evaluate(() => location.assign("#/miners"));
            await page.getByText("Reward share").first().waitFor();
        }
        assert.ok(complaints.splice(0).every((words) => words.includes("503")));
    });

    test("operators see the network's figures with the admin key only", async () => {
        const page = await openPage(browser);
        await page.goto(`${network.page}/#/operator`);
        await page.getByLabel("Admin key").fill(`${network.adminKey}\u2060`);
        await page.keyboard.press("Enter");
        await page.getByText("Open tasks", { exact: true }).waitFor();
        await page.getByText("of 2 registered").waitFor();
        await page.getByRole("img", { name: "Miners online, at most 2" }).waitFor();
        await page.getByText("Accepted").first().waitFor();
        await expectNoBarriers(page, "#/operator");
        await page.reload();
        await page.getByLabel("Admin key").waitFor();
    });

    test("the API is described with commands and answers", async () => {
        const page = await open("#/api");
        await page.getByText("Create a task", { exact: true }).click();
        await page.getByText(`curl -X POST ${network.page}/v1/tasks`).waitFor();
        await page.getByText("application/json").first().waitFor();
        await expectNoBarriers(page, "an open call");
    });

    test("miners find themselves by uid and hotkey", async () => {
        const page = await open("#/miners");
        const search = page.getByLabel("Find your hotkey or uid");
        await search.fill("2");
        assert.equal(await page.getByRole("row").count(), 2, "the head and one miner");
        await search.fill(network.miner.slice(0, 12));
        assert.equal(await page.getByRole("row").count(), 2);
        await search.fill("5nobody");
        await page.getByText("No miner here has this hotkey or uid.").waitFor();
    });
});

/** Starts a network with a judge and two miners, who have made an object and fought a duel. */
async function startNetwork() {
    const folder = await mkdtemp(join(tmpdir(), "sn17-page-"));
    const [judge, data] = [await startJudge(), join(folder, "data")];
    /** @type {import("node:child_process").ChildProcess[]} */
    const running = [];
    /** @param {string[]} words */
    const start = (...words) => running.push(spawn(PROGRAM, words, { cwd: folder, stdio: "ignore" }));
    /** @param {string[]} words */
    const run = (...words) =>
        execFileSync(PROGRAM, words, { cwd: folder, encoding: "utf8", stdio: "pipe" }).trim();
    const read = async (/** @type {string} */ name) => (await readFile(join(data, name), "utf8")).trim();
    const stop = async () => {
        judge.close();
        for (const child of running) {
            child.kill();
        }
        await Promise.all(running.map((child) => child.exitCode ?? once(child, "exit")));
        await rm(folder, { recursive: true });
    };
    try {
        const miners = [run("miner", "new-key", "0.json"), run("miner", "new-key", "1.json")];
        const neurons = miners.map((hotkey, index) => ({ uid: index + 1, hotkey }));
        await writeFile(join(folder, "metagraph.json"), JSON.stringify({ neurons }));
        await writeFile(join(folder, "policy.json"), JSON.stringify(POLICY));
        const rules = ["--metagraph", "metagraph.json", "--policy", "policy.json"];
        const judging = ["--judge-url", judge.address, "--judge-model", "any"];
        start("serve", "--listen", "127.0.0.1:0", "--data", data, ...rules, ...judging);

        const { url } = await until(async () => JSON.parse(await read("running.json")));
        const key = run("keys", "add", "--owner", "tester", "--data", data);
        const headers = { authorization: `Bearer ${key}`, "content-type": "application/json" };
        const body = JSON.stringify({ prompt: PROMPT, results: 2 });
        const { id } = await json(`${url}/v1/tasks`, { method: "POST", body, headers });
        for (const miner of [0, 1]) {
            await mkdir(join(folder, `${miner}`));
            await writeFile(join(folder, `${miner}`, "ring.ply"), ring(0.1 + 0.2 * miner));
            const validator = `${await read("validator-hotkey")}@${new URL(url).host}`;
            start("miner", "--hotkey", `${miner}.json`, "--validator", validator, "--splats", `${miner}`);
        }
        const task = await until(async () => {
            const task = await json(`${url}/v1/tasks/${id}`, { headers });
            assert.notEqual(task.ended_at, null, "the task is still open");
            return task;
        });
        assert.equal(task.status, "succeeded", task.failure);
        const duel = await until(async () => (await json(`${url}/duels`)).duels[0].timestamp_nonce);
        await until(async () => (await json(`${url}/duels/gallery`)).winners[0].duel);
        const page = await serveAssets({ network: url });
        const stopAll = () => {
            page.close();
            return stop();
        };
        const adminKey = await read("admin-key");
        return { page: page.address, key, adminKey, task: id, duel, miner: miners[0] ?? "", stop: stopAll };
    } catch (error) {
        await stop();
        throw error;
    }
}

/** A ring as a text PLY, of few more splats than the network wants at least. @param {number} thickness */
function ring(thickness) {
    const names = "x y z f_dc_0 f_dc_1 f_dc_2 opacity scale_0 scale_1 scale_2 rot_0 rot_1 rot_2 rot_3".split(
        " ",
    );
    const rows = Array.from({ length: 8000 }, (_, index) => {
        const [around, across] = [index * 0.01, index * 2.4];
        const radius = 1 + thickness * Math.cos(across);
        const place = [radius * Math.cos(around), radius * Math.sin(around), thickness * Math.sin(across)];
        return [...place, Math.sin(around), 0, Math.cos(around), 4, -3, -3, -3, 1, 0, 0, 0].join(" ");
    });
    const head = [
        "ply",
        "format ascii 1.0",
        `element vertex ${rows.length}`,
        ...names.map((name) => `property float ${name}`),
    ];
    return [...head, "end_header", ...rows, ""].join("\n");
}

/** Starts what answers like a language model. It prefers the picture that takes more bytes. */
async function startJudge() {
    const server = createServer(async (request, response) => {
        const sizes = (await text(request)).split("data:image/").map((part) => part.length);
        const [first = 0, second = 0] = sizes.slice(-2);
        const content = JSON.stringify({ issues: "One of them has holes.", worst: first < second ? 1 : 2 });
        const choices = [{ index: 0, finish_reason: "stop", message: { role: "assistant", content } }];
        response.setHeader("content-type", "application/json").end(JSON.stringify({ choices }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
    return { address: `http://127.0.0.1:${port}/v1`, close: () => server.close() };
}

/**
 * Repeats something until it no longer throws.
 * @template Found
 * @param {() => Promise<Found>} attempt
 * @returns {Promise<Found>}
 */
async function until(attempt) {
    for (let end = Date.now() + READY_WITHIN_MS; ; await pause(500)) {
        try {
            return await attempt();
        } catch (error) {
            if (Date.now() > end) {
                throw error;
            }
        }
    }
}

/**
 * @param {string} address
 * @param {RequestInit} [options]
 */
async function json(address, options) {
    const answer = await fetch(address, options);
    assert.ok(answer.ok, `${address} answers ${answer.status}`);
    return answer.json();
}
