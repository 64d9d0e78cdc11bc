// People choose among results on a network on demand. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, before, describe, test } from "node:test";
import { gzipSync } from "node:zlib";
import { DESKTOP, openPage, PHONE, saved, startBrowser } from "./browser.js";
import { serveAssets } from "./serve-assets.js";
import { expectSoundView, startStudio } from "./studio.js";
import { ends, skip, until } from "./two-miners.js";
import { unzip } from "./unzip.js";
import { ball } from "./viewer-page.js";

/** @typedef {import("playwright-core").Page} Page */

const DEVICES = { desktop: DESKTOP, phone: { ...PHONE, colorScheme: /** @type {const} */ ("dark") } };
const COUNT_CONTEXTS = `{
    const real = HTMLCanvasElement.prototype.getContext;
    const all = [];
    HTMLCanvasElement.prototype.getContext = function (...words) { return all[all.push(real.apply(this, words)) - 1]; };
    window.liveContexts = () => all.filter((gl) => !gl.isContextLost()).length;
}`;

/** @type {(page: Page, name: string) => import("playwright-core").Locator} */
const button = (page, name) => page.getByRole("button", { name });

/** Waits until the blind mode takes a choice for a task. @type {(page: Page, prompt: string) => Promise<void>} */
async function offered(page, prompt) {
    await page.getByRole("heading", { name: prompt }).waitFor();
    await page.getByRole("button", { name: "Equal", disabled: false }).waitFor();
}

describe("choices", { skip }, () => {
    /** @type {Awaited<ReturnType<typeof startStudio>>} */
    let studio;
    /** @type {import("playwright-core").Browser} */
    let browser;
    let address = "";
    let ann = "";
    let ben = "";
    /** @type {any[]} The latest first: a ball, a globe and a marble. */
    const tasks = [];

    before(async () => {
        const folder = await mkdtemp(join(tmpdir(), "sn17-choices-"));
        ends.push(() => rm(folder, { recursive: true }));
        const copying = (/** @type {string} */ file) => `sh -c 'cp ${file} "$1"' {prompt} {out.glb}`;
        studio = await startStudio(folder, { clay: copying("ball.glb"), wax: copying("ball.spz") });
        ends.push(studio.stop);
        await writeFile(join(folder, "ball.spz"), gzipSync(ball(8000, [0.04, 0.06])));
        studio.run("spz", "mesh", "ball.spz", "ball.glb", "--triangles", "500");
        ann = studio.run("keys", "add", "--owner", "Ann", "--team", "props");
        ben = studio.run("keys", "add", "--owner", "<b>Ben</b>", "--team", "props");
        for (const thing of ["marble", "globe", "ball"]) {
            const wish = { prompt: `a ${thing}`, tags: [thing], miners: ["clay", "wax"] };
            const { url } = await studio.call(ann, "/v1/tasks", wish);
            tasks.unshift(
                await until(async () => {
                    const task = await studio.call(ann, `${url}?wait=20`);
                    const isJudged = task.status === "succeeded" && task.results[1].comparison !== null;
                    return isJudged && Object.values(task.originals)[0].ready && task;
                }),
            );
        }
        const assets = await serveAssets({ network: studio.url });
        address = assets.address;
        browser = await startBrowser();
        ends.push(assets.close, () => browser.close());
    });
    afterEach(async () => {
        await Promise.all(browser.contexts().map((context) => context.close()));
        await Promise.all(tasks.flatMap(({ url }) => [ann, ben].map((key) => remove(key, `${url}/choice`))));
    });

    /** @type {(key: string, path: string) => Promise<Response>} */
    const remove = (key, path) =>
        fetch(studio.url + path, { method: "DELETE", headers: { "x-api-key": key } });
    const stored = () =>
        Promise.all(tasks.map(async ({ url }) => (await studio.call(ann, url)).choices?.[0]));
    const verdicts = async () => (await stored()).map((choice) => choice?.verdict ?? "");

    /** @type {(view: string, device?: import("./browser.js").Device, prepare?: (page: Page) => Promise<unknown>) => Promise<Page>} */
    async function open(view, device = DESKTOP, prepare = async () => {}) {
        const page = await openPage(browser, { ...device, reducedMotion: "reduce" });
        await prepare(page);
        await page.goto(`${address}/#key=${ann}&${view}`);
        return page;
    }

    test("candidates turn and zoom together", async () => {
        const page = await open(`/tasks/${tasks[0].id}`);
        const canvases = page.locator(".live canvas");
        for (const key of ["ArrowLeft", "+"]) {
            const before = await canvases.nth(1).screenshot();
            await canvases.first().press(key);
            await until(async () => !before.equals(await canvases.nth(1).screenshot()));
        }
        await button(page, "Enlarge").click();
        assert.equal(await page.locator("canvas:visible").count(), 1);
    });

    test("the preferred result is downloaded, shared, shown in the library and zipped", async () => {
        const { id, url, results, miner_names: names } = tasks[0];
        const second = results[1];
        const name = names[second.hotkey];
        const answer = await fetch(studio.url + second.splats.spz_v2, { headers: { "x-api-key": ann } });
        const wanted = Buffer.from(await answer.arrayBuffer());
        const page = await open(`/tasks/${id}`);
        await button(page, "Prefer this").nth(1).press("Enter");
        await page.getByText(`You preferred ${name}`).waitFor();
        assert.equal(await page.locator(":focus").textContent(), `Your vote: ${name}`);
        assert.deepEqual(await page.locator(".marks").allTextContents(), ["Judge's pick", "Preferred"]);
        await button(page, "Other formats").click();
        const file = await saved(page, () => button(page, "small").click());
        assert.ok(file.content.equals(wanted));
        await button(page, "Share").click();
        await button(page, "Stop sharing").waitFor();
        assert.equal(
            second.pictures.front,
            `${url}/results/${(await studio.call(ann, url)).share.result}/front.png`,
        );

        await page.getByRole("link", { name: "ball", exact: true }).click();
        await page.locator(`.tiles img[data-path="${second.pictures.front}"]`).waitFor();
        await button(page, "Download ZIP").click();
        await page.getByLabel("Format").selectOption("spz");
        const zip = await saved(page, () =>
            page.getByRole("button", { name: "Download", exact: true }).click(),
        );
        assert.ok(unzip(zip.content).get("a-ball.spz")?.equals(wanted));

        await page.goBack();
        await button(page, "Equal").press("Enter");
        await page.getByText(`Files of ${names[results[0].hotkey]}`).waitFor();
        assert.deepEqual(await verdicts(), ["equal", "", ""]);
        await button(page, "Withdraw").press("Enter");
        await page.getByText("You found them").waitFor({ state: "detached" });
        assert.deepEqual(await verdicts(), ["", "", ""]);
    });

    test("seven candidates take six contexts and free them, and their numbers are named", async () => {
        const task = tasks[0];
        const mesh = task.results.find((/** @type {any} */ one) => task.originals[one.hotkey]);
        const results = Array.from({ length: 7 }, (_, index) => ({
            ...mesh,
            models: "open",
            pictures: { front: `${mesh.pictures.front}#${index}` },
        }));
        const page = await open(`/tasks/${task.id}`, DESKTOP, async (page) => {
            await page.addInitScript(COUNT_CONTEXTS);
            await page.route("**/events", (route) => route.abort());
            await page.route(`**${task.url}`, (route) =>
                route.fulfill({ json: { ...task, results, too_close: true } }),
            );
        });
        await page.getByText("Too close to call.").waitFor();
        await page.getByText("What the score is made of").click();
        await page.getByText("by SSIM of small images").waitFor();
        await page.locator(".live").nth(5).waitFor();
        await button(page, "clay").and(page.locator(".select")).last().click();
        await page.locator(".exhibit:last-child .live").waitFor();
        assert.equal(await page.evaluate("liveContexts()"), 6);
        await page.getByRole("link", { name: "← Library" }).click();
        await page.getByText("3 objects").waitFor();
        assert.equal(await page.evaluate("liveContexts()"), 0);
    });

    test("a blind run by keyboard hides names, shuffles, loads ahead and can be undone", async () => {
        const page = await open("/");
        await page.route(
            `**${tasks[0].url}`,
            async (route) => {
                const warnings = [{ code: "conversion", message: "clay has dropped a texture" }];
                await route.fulfill({ json: { ...(await (await route.fetch()).json()), warnings } });
            },
            { times: 1 },
        );
        // Falling lots turn the judge's order around.
        await page.evaluate("{ let lot = 1; Math.random = () => (lot /= 2); } 0");
        const ahead = page.waitForRequest(`**${tasks[1].url}/results/*/original.glb*`);
        await page.getByRole("link", { name: "Blind vote" }).press("Enter");
        await offered(page, "a ball");
        await ahead;
        assert.doesNotMatch(
            await page.locator("body").innerHTML(),
            /clay|wax|\b5\w{47}|0\.\d\d|results\/|triangles|pick/,
        );

        const { hotkey } = tasks[0].results[1];
        await page.keyboard.press("1");
        await page.getByText(`You preferred ${tasks[0].miner_names[hotkey]}`).waitFor();
        await offered(page, "a globe");
        await page.keyboard.press("s");
        await offered(page, "a marble");
        await page.getByText("3 of 3").waitFor();
        await page.keyboard.press("n");
        await page.getByText("Done: 2 votes cast.").waitFor();
        assert.deepEqual(await verdicts(), ["prefer", "", "neither"]);
        await page.keyboard.press("u");
        await offered(page, "a marble");
        assert.deepEqual(await verdicts(), ["prefer", "", ""]);
        await page.keyboard.press("e");
        await button(page, "Look at the 1 skipped").press("Enter");
        await offered(page, "a globe");
        await page.keyboard.press("ArrowRight");
        await page.getByText("The judge agrees with 1 of your 1 preference.").waitFor();
        assert.deepEqual(
            (await stored()).map((choice) => [choice.hotkey, choice.blind]),
            [
                [hotkey, true],
                [tasks[1].results[0].hotkey, true],
                [null, false],
            ],
        );
        await page.reload();
        await page.getByText("Nothing to vote on.").waitFor();
        await expectSoundView(page, "the empty state");
    });

    test("a held key and a double click decide one task each", async () => {
        const page = await open("/blind");
        await offered(page, "a ball");
        await page.keyboard.down("Enter");
        await page.keyboard.down("e");
        await button(page, "Neither").focus();
        await offered(page, "a globe");
        await page.keyboard.down("e");
        await page.keyboard.down("Enter");
        // The second click comes at the worst time: just when the next task can be seen.
        await button(page, "1 Prefer this").evaluate((/** @type {HTMLElement} */ prefer) => {
            const observer = new MutationObserver(() => {
                if (
                    document.querySelector("h2")?.textContent === "a marble" &&
                    document.querySelectorAll(".live").length === 2
                ) {
                    observer.disconnect();
                    prefer.click();
                }
            });
            observer.observe(document.body, { subtree: true, attributes: true });
            prefer.click();
        });
        await offered(page, "a marble");
        assert.deepEqual(await verdicts(), ["equal", "prefer", ""]);
    });

    for (const [name, device] of Object.entries(DEVICES)) {
        test(`a tag is decided and rated without a barrier on a ${name}`, async () => {
            await studio.call(ben, `${tasks[0].url}/choice`, { verdict: "prefer", miner: "wax" });
            const page = await open("/?tag=globe", device);
            await page.getByRole("link", { name: "Blind vote" }).click();
            await offered(page, "a globe");
            await expectSoundView(page, "before a choice");
            await button(page, "Equal")[device.hasTouch ? "tap" : "click"]();
            await page.getByText("Done: 1 vote cast.").waitFor();
            await expectSoundView(page, "after a choice");

            await until(async () => (await studio.call(ann, "/leaderboard")).people.choices === 2);
            await page.getByRole("link", { name: "See the ratings" }).click();
            await page.getByRole("row", { name: /^wax 1 : 0 1 tie/ }).waitFor();
            await page
                .getByRole("row", { name: /^clay \$0.00 \d+ ± \d+ ?level with wax \d+ ± \d+/ })
                .waitFor();
            await expectSoundView(page, "the leaderboard");
            const file = await saved(page, () => button(page, "Export votes").click());
            assert.deepEqual(
                JSON.parse(String(file.content)).tasks,
                (await studio.call(ann, "/v1/tasks?choice=decided")).tasks,
            );

            await page.goto(`${address}/#/tasks/${tasks[0].id}`);
            await page.getByText("<b>Ben</b> preferred wax").waitFor();
            await page.locator(".live").nth(1).waitFor();
            await expectSoundView(page, "a task");
        });
    }

    test("visitors see no prices, and twenty names on one spot do not overlap", async () => {
        const board = await studio.call(ann, "/leaderboard");
        const rows = Array.from({ length: 20 }, (_, index) => ({
            ...board.rows[0],
            median_secs: 5,
            hotkey: `${index}`,
            name: `a-generator-of-version-${index}`,
        }));
        const page = await openPage(browser, PHONE);
        await page.route("**/leaderboard", (route) =>
            route.fulfill({ json: { ...board, rows, people: { ...board.people, decides: true } } }),
        );
        await page.goto(`${address}/#/generators`);
        await page.getByText("Log in to see prices.").waitFor();
        await page.getByText("unless a generator's failures outweigh it").waitFor();
        await page.locator("svg g text").nth(19).waitFor();
        const boxes = await page
            .locator("svg text")
            .evaluateAll((all) => all.map((one) => one.getBoundingClientRect().toJSON()));
        for (const one of boxes) {
            const touching = boxes.filter(
                (other) =>
                    one.left < other.right &&
                    other.left < one.right &&
                    one.top < other.bottom &&
                    other.top < one.bottom,
            );
            assert.deepEqual(touching, [one]);
        }
        assert.equal(await button(page, "Export").count(), 0);
        await expectSoundView(page, "a visitor's leaderboard");
    });

    test("a task that a colleague decides after it was loaded ahead is left out", async () => {
        const page = await open("/");
        const ahead = page.waitForResponse(`**${tasks[1].url}`);
        await page.goto(`${address}/#/blind?unvoted=1`);
        await offered(page, "a ball");
        await ahead;
        await studio.call(ben, `${tasks[1].url}/choice`, { verdict: "neither" });
        await page.keyboard.press("e");
        await offered(page, "a marble");
    });

    test("a blind run asks for a second opinion, unless colleagues' tasks are skipped", async () => {
        await studio.call(ben, `${tasks[0].url}/choice`, { verdict: "prefer", miner: "wax" });
        const page = await open("/blind");
        await offered(page, "a ball");
        assert.doesNotMatch(await page.locator("main").innerText(), /Ben|wax/);
        await page.getByRole("link", { name: "Skip tasks that colleagues have voted on" }).click();
        await offered(page, "a globe");
    });

    test("who was overruled by a colleague can prefer the same result again", async () => {
        await studio.call(ann, `${tasks[0].url}/choice`, { verdict: "prefer", miner: "clay" });
        await studio.call(ben, `${tasks[0].url}/choice`, { verdict: "prefer", miner: "wax" });
        const page = await open(`/tasks/${tasks[0].id}`);
        await page.getByText("Files of wax").waitFor();
        await button(page, "Your vote").click();
        await page.getByText("Files of clay").waitFor();
    });

    test("a poll for late results that began before a choice does not hide that choice", async () => {
        const { id, url, miner_names: names } = tasks[0];
        // The page polls while a miner owes its result. Each answer differs from the last, and none has the choice.
        const owing = (/** @type {string} */ name) => ({
            ...tasks[0],
            miner_names: { ...names, late: name },
        });
        /** @type {import("playwright-core").Route[]} */
        const requests = [];
        const page = await open(`/tasks/${id}`, DESKTOP, async (page) => {
            await page.route(`**${url}/events`, (route) => route.abort());
            await page.route(`**${url}`, (route) => requests.push(route));
        });
        const nextRequest = () => until(async () => requests.shift() ?? assert.fail("the page does not ask"));
        await (await nextRequest()).fulfill({ json: owing("slow") });
        const poll = await nextRequest();

        await button(page, "Prefer this").nth(1).click();
        await button(page, "Your vote").waitFor();
        await poll.fulfill({ json: owing("slower") });
        await nextRequest();

        assert.equal(await button(page, "Your vote").count(), 1);
    });

    // The last one, since it deletes a task.
    test("lost requests, a deleted task and a colleague's choice are said, and the run goes on", async () => {
        const page = await open("/blind?unvoted=1", DESKTOP, (page) =>
            page.route(`**${tasks[0].url}`, (route) => route.abort(), { times: 1 }),
        );
        await page.getByText("The next task did not load.").waitFor();
        await button(page, "Try again").click();
        await offered(page, "a ball");
        await studio.call(ben, `${tasks[2].url}/choice`, { verdict: "neither" });
        await page.route("**/choice", (route) => route.abort(), { times: 1 });
        await page.keyboard.press("e");
        await page.getByText("Your vote is not saved yet.").waitFor();
        await expectSoundView(page, "an error");
        await button(page, "Try again").click();
        await offered(page, "a globe");
        assert.deepEqual(await verdicts(), ["equal", "", "neither"]);
        await remove(ben, tasks[1].url);
        await page.keyboard.press("2");
        await page.getByText("Done: 1 vote cast.").waitFor();
        await page.getByText(/“a globe” was deleted.*“a marble” was decided by <b>Ben/).waitFor();
    });
});
