// Two days of two colleagues: Ann works in a terminal, and Ben only in a browser. SN17 names the program.
//
// SN17_TEST_URL and SN17_TEST_ADMIN_KEY select a running network, as for any-host.page.test.js.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { before, describe, test } from "node:test";
import { promisify } from "node:util";
import { openPage, startBrowser } from "./browser.js";
import { glbOf, paint, sphere } from "./glb-files.js";
import {
    awaitCounts,
    cancelBatch,
    chooseGenerators,
    correctPrompt,
    deleteAsset,
    downloadBatch,
    logIn,
    restoreFromTrash,
    uploadList,
    workbook,
} from "./second-day.js";
import { startStudio } from "./studio.js";
import { ends, PROGRAM, skip, until } from "./two-miners.js";

/** The network may be one that other runs have used. */
const RUN = randomBytes(3).toString("hex");
const GENERATOR = `service-${RUN}`;
const PRICE = 0.25;
const NAMES = Array.from({ length: 40 }, (_, index) => `SM_Prop_${String(index + 1).padStart(2, "0")}`);
const ANNS_CORRECTIONS = NAMES.slice(0, 3);
const BENS_CORRECTIONS = NAMES.slice(3, 5);
/** The first day, one row of the wrong batch, and the corrections. */
const PAID_CALLS = 40 + 1 + 5;

/** @type {(name: string, corrected: string[]) => string} */
function promptOf(name, corrected) {
    return `a ${corrected.includes(name) ? "polished" : "rusty"} ball number ${name.slice(-2)}`;
}

/** The workbook, with a sheet of notes in front. @type {(name: string, corrected: string[]) => ReturnType<typeof workbook>} */
function props(name, corrected) {
    const rows = NAMES.map((prop, index) => [prop, promptOf(prop, corrected), index % 10 === 0 ? 500 : ""]);
    return workbook(name, {
        Notes: [["Due on Friday"]],
        Props: [["Name", "Prompt", "Height (mm)"], ...rows],
    });
}

/** Each prompt gets a mesh of its own colour. @param {string} prompt */
function meshOf(prompt) {
    const [red = 0, green = 0, blue = 0] = createHash("sha256").update(prompt).digest();
    return Buffer.from(glbOf([sphere(paint([red / 300, green / 300, blue / 300, 1]))]));
}

/** A generator that records every prompt, and holds back the "wrong" prompts until `release` is called. */
async function startService() {
    /** @type {string[]} */
    const prompts = [];
    const gate = new EventTarget();
    const released = once(gate, "release");
    const server = createServer(async (request, response) => {
        const prompt = new URLSearchParams(await text(request)).get("prompt");
        if (prompt) {
            prompts.push(prompt);
            await (prompt.includes("wrong") && released);
        }
        response.end(prompt ? meshOf(prompt) : "");
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    ends.push(() => server.close().closeAllConnections());
    const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
    return {
        url: `http://127.0.0.1:${port}/generate`,
        prompts,
        release: () => gate.dispatchEvent(new Event("release")),
    };
}

describe("two days of two colleagues", { skip }, () => {
    let url = process.env.SN17_TEST_URL?.replace(/\/$/, "") ?? "";
    let adminKey = process.env.SN17_TEST_ADMIN_KEY ?? "";
    let [folder, annsKey, batch] = ["", "", ""];
    /** @type {Awaited<ReturnType<typeof startService>>} */
    let service;
    /** @type {import("playwright-core").Page} */
    let ben;

    function environment() {
        const home = { HOME: folder, XDG_CONFIG_HOME: folder, XDG_STATE_HOME: folder };
        return { ...process.env, ...home, SN17_ADMIN_KEY: adminKey };
    }
    /** @type {(...words: string[]) => Promise<{ stdout: string, stderr: string }>} */
    function sn17(...words) {
        return promisify(execFile)(PROGRAM, [...words, "--url", url], { cwd: folder, env: environment() });
    }
    /** Ann saves the workbook and runs it. Returns what the command printed. @param {string[]} corrected */
    async function annRuns(corrected) {
        await writeFile(join(folder, "props.xlsx"), (await props("props.xlsx", corrected)).buffer);
        const { stderr } = await sn17(
            "make",
            "props.xlsx",
            "--generator",
            GENERATOR,
            "--yes",
            "--key",
            annsKey,
        );
        return stderr;
    }
    /** @param {string} path */
    async function annReads(path) {
        const headers = { "x-api-key": annsKey, connection: "close" };
        return /** @type {any} */ (await (await fetch(url + path, { headers })).json());
    }

    before(async () => {
        folder = await mkdtemp(join(tmpdir(), "sn17-two-days-"));
        ends.push(() => rm(folder, { recursive: true }));
        if (!url) {
            const studio = await startStudio(folder, { unused: "builtin:procedural" });
            ends.push(studio.stop);
            url = studio.url;
            adminKey = (await readFile(join(folder, "data", "admin-key"), "utf8")).trim();
        }
        service = await startService();
        const link = (await sn17("miners", "invite", GENERATOR)).stdout.trim().split(" ").at(-1) ?? "";
        const words = ["miner", "--join", link, "--generator", service.url];
        const miner = spawn(PROGRAM, words, { cwd: folder, env: environment(), stdio: "ignore" });
        const exit = once(miner, "exit");
        ends.push(
            () => sn17("miners", "remove", GENERATOR),
            () => miner.kill("SIGKILL") && exit,
        );
        annsKey = (await sn17("keys", "add", "--owner", "Ann", "--team", RUN)).stdout.trim();
        const bensKey = (await sn17("keys", "add", "--owner", "Ben", "--team", RUN)).stdout.trim();
        await until(async () => {
            const { generators } = await annReads("/v1/generators");
            assert.ok(
                generators.some((/** @type {any} */ one) => one.name === GENERATOR && one.state === "ready"),
            );
        });
        await sn17("miners", "price", GENERATOR, String(PRICE));

        const browser = await startBrowser();
        ends.push(() => browser.close());
        ben = await openPage(browser, { viewport: { width: 900, height: 700 }, reducedMotion: "reduce" });
        await logIn(ben, url, bensKey);
        await chooseGenerators(ben, [GENERATOR]);
    });

    test("day 1: Ann generates the workbook, and Ben's copy of it costs nothing", async () => {
        assert.match(await annRuns([]), /at most 40 paid calls, about \$10\.00/);
        const upload = await uploadList(ben, await props("props (1).xlsx", []));
        assert.match(upload.plan, /Ann started this batch.*Unchanged: 40/s);
        batch = upload.batch;
        await awaitCounts(ben, batch, "40 of 40 done");
        assert.equal(service.prompts.length, 40);
    });

    test("day 2: Ben cancels a wrong batch, which costs only the row that had begun", async () => {
        const rows = Array.from({ length: 30 }, (_, index) => [`the wrong thing number ${index}`]);
        const wrong = await uploadList(ben, await workbook("old.xlsx", { Old: [["Prompt"], ...rows] }));
        await until(async () => assert.equal(service.prompts.length, 41));
        await cancelBatch(ben, wrong.batch);
        await until(async () =>
            assert.equal((await annReads(`/v1/batches/${wrong.batch}`)).counts.cancelled, 29),
        );
        service.release();
        await awaitCounts(ben, wrong.batch, "1 of 30 done, 29 cancelled");
    });

    test("day 2: both correct props, and Ben restores a prop that he has deleted", async () => {
        for (const name of BENS_CORRECTIONS) {
            await correctPrompt(ben, batch, name, promptOf(name, BENS_CORRECTIONS));
        }
        await deleteAsset(ben, batch, "SM_Prop_40");
        assert.match(await restoreFromTrash(ben, "SM_Prop_40"), /Ben/);
        // Ann's workbook still has the prompts that Ben has replaced.
        assert.match(await annRuns(ANNS_CORRECTIONS), /at most 3 paid calls, about \$0\.75/);
        await awaitCounts(ben, batch, "40 of 40 done");
    });

    test("both folders have the same 40 current files, and the bill has no extra call", async () => {
        const { files } = await downloadBatch(ben, batch);
        const annsFolder = join(folder, "props-3d");
        const expected = NAMES.map((name) => `${name}.glb`);
        assert.deepEqual([...files.keys()], expected);
        assert.deepEqual(
            (await readdir(annsFolder)).filter((name) => name.endsWith(".glb")).sort(),
            expected,
        );
        for (const [name, content] of files) {
            assert.ok(content.equals(await readFile(join(annsFolder, name))), name);
        }
        const corrected = [...ANNS_CORRECTIONS, ...BENS_CORRECTIONS];
        for (const name of NAMES.filter((_, index) => index % 10 !== 0)) {
            assert.ok(files.get(`${name}.glb`)?.equals(meshOf(promptOf(name, corrected))), name);
        }
        const replaced = (await readdir(join(annsFolder, "previous"))).filter((name) => name !== ".gdignore");
        assert.equal(replaced.length, corrected.length);

        assert.deepEqual([service.prompts.length, new Set(service.prompts).size], [PAID_CALLS, PAID_CALLS]);
        const { batches } = await annReads("/v1/batches");
        const costs = batches.map((/** @type {any} */ one) => one.cost);
        assert.deepEqual(costs, [
            { calls: 1, usd: PRICE },
            { calls: 45, usd: 45 * PRICE },
        ]);
    });
});
