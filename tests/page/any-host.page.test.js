// A team's work in the web UI, on any host. SN17 names the program, which runs the test's two generators.
//
// To test a running on-demand network, such as an emulated stack or an edge, set SN17_TEST_URL and SN17_TEST_ADMIN_KEY.
// Its policy must accept every object (`submissions.threshold` 0). Set SN17_TEST_BUCKET=1 to fail if it has no bucket.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import { openPage, saved, startBrowser } from "./browser.js";
import { glbOf, paint, sphere } from "./glb-files.js";
import { describeImage, quarters, withOrientation } from "./photos.js";
import {
    acceptPlan,
    awaitCounts,
    cancelBatch,
    chooseGenerators,
    correctPrompt,
    deleteAsset,
    downloadBatch,
    openView,
    restoreFromTrash,
    uploadList,
    workbook,
} from "./second-day.js";
import { startStudio } from "./studio.js";
import { ends, PROGRAM, skip, until } from "./two-miners.js";
import { unzip } from "./unzip.js";

/** @typedef {import("../../crates/http/assets/api.js").Task} Task */

/** Larger files come from the bucket. */
const LINK_ABOVE_BYTES = 6 << 20;
/** The network may be one that other runs have used. */
const RUN = randomBytes(3).toString("hex");
const [LARGE, SMALL] = [`large-${RUN}`, `small-${RUN}`];

describe("a team on any host", { skip }, () => {
    let url = process.env.SN17_TEST_URL?.replace(/\/$/, "") ?? "";
    let adminKey = process.env.SN17_TEST_ADMIN_KEY ?? "";
    let folder = "";
    let key = "";
    /** Where the content security policy allows downloads from, besides the network. */
    let bucket = "";
    /** @type {import("playwright-core").Page} */
    let page;
    /** @type {import("playwright-core").Request[]} Those to other origins. */
    const foreign = [];
    /** @type {Task} */
    let barrel;
    /** @type {Record<string, () => unknown>} */
    const stopGenerators = {};

    /** @type {(method: string, path: string, body?: object) => Promise<Response>} */
    async function call(method, path, body) {
        const secret = path.startsWith("/admin/") ? ["x-admin-key", adminKey] : ["x-api-key", key];
        const headers = Object.fromEntries([
            secret,
            ["content-type", "application/json"],
            ["connection", "close"],
        ]);
        const response = await fetch(url + path, {
            method,
            headers,
            body: JSON.stringify(body),
            redirect: "manual",
        });
        assert.ok(response.ok, `${path}: ${response.status} ${response.ok || (await response.text())}`);
        return response;
    }
    /** @type {(method: string, path: string, body?: object) => Promise<any>} */
    const json = async (method, path, body) => (await call(method, path, body)).json();
    const button = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true });

    /** Waits for a text, and fails at once if the page shows an error instead. @param {string | RegExp} text */
    async function expectText(text) {
        const errors = page.getByRole("alert").filter({ hasText: /./ });
        await page.getByText(text).or(errors).first().waitFor({ state: "attached" });
        assert.deepEqual(await errors.allTextContents(), []);
    }

    /** Starts a miner that answers every task with this mesh. @type {(name: string, glb: Uint8Array) => Promise<void>} */
    async function startGenerator(name, glb) {
        await writeFile(join(folder, `${name}.glb`), glb);
        const env = { ...process.env, HOME: folder, XDG_CONFIG_HOME: folder, XDG_STATE_HOME: folder };
        const invite = ["miners", "invite", name, "--url", url];
        const command = execFileSync(PROGRAM, invite, {
            env: { ...env, SN17_ADMIN_KEY: adminKey },
            stdio: "pipe",
        });
        const link = String(command).trim().split(" ").at(-1) ?? "";
        const generator = `sh -c 'cp ${name}.glb "$0"' {out.glb} {prompt} {image}`;
        const miner = spawn(PROGRAM, ["miner", "--join", link, "--generator", generator], {
            cwd: folder,
            env,
            stdio: "ignore",
        });
        const exit = once(miner, "exit");
        const stop = () => miner.kill("SIGKILL") && exit;
        stopGenerators[name] = stop;
        ends.push(() => call("DELETE", `/admin/miners/${name}`), stop);
    }

    /** The task that a search finds, once its results and their source meshes are there. @type {(words: string, results: number) => Promise<Task>} */
    function finished(words, results) {
        return until(async () => {
            const { tasks } = await json("GET", `/v1/tasks?q=${words}`);
            const task = await json("GET", `${tasks[0].url}?wait=10`);
            const ready = Object.values(task.originals ?? {}).filter((original) => original.ready);
            assert.ok(task.status === "succeeded" && ready.length === results, JSON.stringify(task));
            return task;
        });
    }

    /** Downloads a large file, and checks where it comes from. @type {(action: () => Promise<void>) => ReturnType<typeof saved>} */
    async function savedFromBucket(action) {
        const earlier = foreign.length;
        const file = await saved(page, action);
        assert.ok(file.content.length > LINK_ABOVE_BYTES, `${file.name} has ${file.content.length} bytes`);
        const responses = await Promise.all(foreign.slice(earlier).map((request) => request.response()));
        assert.equal(
            responses.some((response) => response?.ok()),
            bucket !== "",
        );
        return file;
    }

    before(async () => {
        folder = await mkdtemp(join(tmpdir(), "sn17-any-host-"));
        ends.push(() => rm(folder, { recursive: true }));
        if (!url) {
            const studio = await startStudio(folder, { unused: "builtin:procedural" });
            ends.push(studio.stop);
            url = studio.url;
            adminKey = (await readFile(join(folder, "data", "admin-key"), "utf8")).trim();
        }
        const browser = await startBrowser();
        ends.push(() => browser.close());
        page = await openPage(browser, { viewport: { width: 800, height: 700 }, reducedMotion: "reduce" });
        page.context().on("request", (request) => {
            if (new URL(request.url()).origin !== new URL(url).origin) {
                foreign.push(request);
            }
        });
        const texture = await quarters(page, { width: 1700, height: 1700, format: "png", grain: 255 });
        const textured = sphere({
            pbrMetallicRoughness: { baseColorTexture: { index: 0 }, metallicFactor: 0 },
        });
        textured.attributes.TEXCOORD_0 = textured.attributes.POSITION?.map(([x = 0, y = 0]) => [
            (1 + x) / 2,
            (1 - y) / 2,
        ]);
        await startGenerator(LARGE, glbOf([textured], { images: [texture] }));
        await startGenerator(SMALL, glbOf([sphere(paint([1, 0.7, 0.25, 1]))]));
    });

    test("logs in with a link", async () => {
        const { token } = await json("POST", "/admin/keys/invite", {
            owner: "Ann",
            team: `props-${RUN}`,
            valid_secs: 3600,
        });
        const login = page.waitForResponse("**/v1/login");
        const response = await page.goto(`${url}/#/login/${token}`);
        key = (await (await login).json()).key;
        await button(`Ann · props-${RUN}`).waitFor();
        const policy = response?.headers()["content-security-policy"] ?? "";
        bucket = /connect-src 'self' ?([^;]*)/.exec(policy)?.[1] ?? "";
        assert.match(bucket, process.env.SN17_TEST_BUCKET ? /^http[^ *]+\/$/ : /^(http[^ *]+\/)?$/);
    });

    test("makes objects of phone photos, alone and in a list", async () => {
        await until(async () => {
            const { generators } = await json("GET", "/v1/generators");
            return [LARGE, SMALL].every((name) => JSON.stringify(generators).includes(name));
        });
        await page.reload();
        await button("Options").click();
        await page.getByRole("checkbox", { name: SMALL }).check();
        const photo = withOrientation(
            await quarters(page, { width: 4032, height: 3024, grain: 60 }),
            "jpeg",
            6,
        );
        const smaller = withOrientation(
            await quarters(page, { width: 2016, height: 1512, grain: 20 }),
            "jpeg",
            6,
        );
        /** A JPEG may have any bytes after its end. @type {(name: string, content: Buffer, bytes: number) => { name: string, mimeType: string, buffer: Buffer }} */
        const file = (name, content, bytes) => ({
            name,
            mimeType: "image/jpeg",
            buffer: Buffer.concat([content], Math.max(bytes, content.length)),
        });

        await page.locator("#picture").setInputFiles(file("phone.jpg", photo, 11_300_000));
        await button("Make it").click();
        await expectText("Added to the library.");
        // Just above and just within what Lambda accepts.
        await page
            .locator("#picture")
            .setInputFiles([file("above.jpg", smaller, 4_800_000), file("within.jpg", smaller, 4_603_904)]);
        await button("Review 2 images").click();
        await acceptPlan(page);
        for (const name of ["phone", "above", "within"]) {
            const { image } = await finished(name, 1);
            const received = await (await call("GET", image ?? "")).arrayBuffer();
            const { size, quarters: colors } = await describeImage(page, Buffer.from(received));
            assert.deepEqual([name, size, colors], [name, [768, 1024], "brwg"]);
        }
    });

    test("sends a list, and finds one of its objects", async () => {
        await chooseGenerators(page, [LARGE, SMALL]);
        await page.getByLabel("What should it be?").fill("an oak barrel\na brass lantern");
        await button("Review the list").click();
        await acceptPlan(page);
        await openView(page, "/");
        barrel = await finished("barrel", 2);
        await finished("lantern", 2);
        await page.getByLabel("Search").fill("barrel");
        await until(async () =>
            assert.deepEqual(await page.locator(".tiles .title").allTextContents(), ["an oak barrel"]),
        );
    });

    test("votes for a result", async () => {
        await page.getByRole("link", { name: "an oak barrel" }).click();
        await expectText("Source meshes, 960 / 960 triangles");
        await page.locator(".candidate", { hasText: LARGE }).getByText("Prefer this").click();
        await expectText(`You preferred ${LARGE}`);
        const { preferred, miner_names: names } = await json("GET", barrel.url);
        assert.equal(names[preferred], LARGE);
    });

    test("downloads it resized, untouched and in a ZIP", async () => {
        await button("Other formats").click();
        await page.getByLabel("Size, mm").fill("60");
        const resized = await savedFromBucket(() =>
            page.getByRole("button", { name: "with its materials" }).click(),
        );
        assert.equal(resized.name, "an-oak-barrel-60mm.glb");
        await button("Other formats").click();
        const stl = await saved(page, () => page.getByRole("button", { name: /^STL/ }).click());
        const heights = Array.from({ length: stl.content.readUInt32LE(80) }, (_, index) =>
            stl.content.readFloatLE(104 + 50 * index),
        );
        assert.ok(Math.abs(Math.max(...heights) - Math.min(...heights) - 60) < 1.5);

        await button("Other formats").click();
        const untouched = await savedFromBucket(() =>
            page.getByRole("button", { name: "untouched" }).click(),
        );
        assert.ok(untouched.content.equals(await readFile(join(folder, `${LARGE}.glb`))));

        await page.goto(`${url}/#/?q=barrel`);
        await button("Download ZIP").click();
        const zip = await savedFromBucket(() => button("Download").click());
        assert.ok(unzip(zip.content).get("an-oak-barrel.glb")?.equals(untouched.content));
    });

    test("sends a workbook, corrects a prompt, restores a deletion and downloads the batch", async () => {
        await chooseGenerators(page, [SMALL]);
        const rows = [
            ["name", "prompt", "triangles"],
            ["SM_Stool_A", "a red stool", 300],
            ["Mug 2", "a clay mug"],
        ];
        const props = await workbook("props.xlsx", { Props: rows });
        const { batch } = await uploadList(page, props);
        await awaitCounts(page, batch, "2 of 2 done");
        await correctPrompt(page, batch, "SM_Stool_A", "a green stool");
        await finished("green", 1);
        await finished("mug", 1);
        await deleteAsset(page, batch, "Mug 2");
        assert.match(await restoreFromTrash(page, "Mug 2"), /Deleted by Ann/);

        const again = await uploadList(page, props);
        assert.ok(again.batch === batch && again.plan.includes("Nothing needs to be generated."), again.plan);
        const { files, manifest } = await downloadBatch(page, batch);
        assert.deepEqual([...files.keys()], ["SM_Stool_A.glb", "Mug 2.glb"]);
        const stool = await finished("green", 1);
        // Real scoring models warn that the sphere is not a stool. The export must add no warning of its own.
        const { prompt, warnings } = manifest.objects[0];
        assert.deepEqual([prompt, warnings.length], ["a green stool", stool.warnings?.length ?? 0]);
        const reduced = await call("GET", `${stool.url}/results/1/original.glb?triangles=300&direct=1`);
        assert.ok(files.get("SM_Stool_A.glb")?.equals(Buffer.from(await reduced.arrayBuffer())));
    });

    test("cancels a wrong batch", async () => {
        await stopGenerators[SMALL]?.();
        const wrong = await workbook("wrong.xlsx", {
            Props: [["prompt"], ["a wrong crate"], ["a wrong chest"]],
        });
        const { batch } = await uploadList(page, wrong);
        await cancelBatch(page, batch, { running: true });
        await awaitCounts(page, batch, "0 of 2 done, 2 cancelled");
    });

    test("shares it, and the visitor gets the file also behind a firewall", async () => {
        const shared = await json("POST", `${barrel.url}/share`, {});
        await page.goto(url + new URL(shared.url).pathname);
        await page.getByText("960 triangles").waitFor();
        const download = () => page.getByRole("link", { name: "untouched" }).click();
        const file = await savedFromBucket(download);
        assert.equal(file.name, "an-oak-barrel-original.glb");
        assert.ok(file.content.equals(await readFile(join(folder, `${LARGE}.glb`))));

        await page.route(
            (target) => target.origin !== new URL(url).origin,
            (route) => route.abort(),
        );
        const direct = await saved(page, download);
        assert.ok(direct.name === file.name && direct.content.equals(file.content));
    });

    test("has sent its key to no other origin, and has contacted only the bucket", async () => {
        assert.ok(key);
        for (const request of foreign) {
            assert.ok(bucket && request.url().startsWith(bucket), request.url());
            const headers = await request.allHeaders();
            assert.ok(!JSON.stringify([request.url(), headers]).includes(key), request.url());
            assert.deepEqual(
                [headers.authorization, headers["x-api-key"], headers.referer],
                [undefined, undefined, undefined],
            );
        }
    });
});
