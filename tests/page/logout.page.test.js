// Nothing of a login remains in the page after that login. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, before, describe, test } from "node:test";
import { DESKTOP, openPage, startBrowser } from "./browser.js";
import { button, reviewList, uploadList } from "./second-day.js";
import { serveAssets } from "./serve-assets.js";
import { startStudio } from "./studio.js";
import { ends, skip } from "./two-miners.js";

/** @typedef {import("playwright-core").Page} Page */

const SECRET = "a secret dragon";
const LIST = { name: "secret.csv", mimeType: "text/csv", buffer: Buffer.from("name,prompt\nLamp,a lamp\n") };

describe("the end of a login", { skip }, () => {
    /** @type {Awaited<ReturnType<typeof startStudio>>} */
    let studio;
    /** @type {import("playwright-core").Browser} */
    let browser;
    let [folder, address, ann, ben, bensTask] = ["", "", "", "", ""];

    before(async () => {
        folder = await mkdtemp(join(tmpdir(), "sn17-logout-"));
        ends.push(() => rm(folder, { recursive: true }));
        studio = await startStudio(folder, {}, { on_demand: {} });
        ends.push(studio.stop);
        // Tasks for a generator that never comes stay open, and cost no scoring.
        studio.run("miners", "add", "idle", studio.run("miner", "new-key", "idle.json"));
        ann = studio.run("keys", "add", "--owner", "Ann", "--team", "props");
        ben = studio.run("keys", "add", "--owner", "Ben", "--team", "sets");
        await studio.call(ann, "/v1/tasks", { prompt: SECRET });
        bensTask = (await studio.call(ben, "/v1/tasks", { prompt: "a plain box" })).id;
        const assets = await serveAssets({ network: studio.url });
        address = assets.address;
        browser = await startBrowser();
        ends.push(assets.close, () => browser.close());
    });
    afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

    /** Opens Ann's library with a search and a draft. @param {(page: Page) => Promise<unknown>} [prepare] */
    async function openAsAnn(prepare) {
        const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
        await prepare?.(page);
        await page.goto(`${address}/#key=${ann}&/?q=secret`);
        await page.getByText(SECRET).waitFor();
        await page.getByLabel("What should it be?").fill("a secret draft");
        return page;
    }

    /** @type {(page: Page, account?: string) => Promise<void>} */
    async function logOut(page, account = "Ann · props") {
        await button(page, account).click();
        await button(page, "Log out").click();
        await button(page, "Log in").waitFor();
    }

    /** @type {(page: Page, key: string) => Promise<void>} */
    async function logIn(page, key) {
        await page.getByLabel("API key").fill(key);
        await page.getByLabel("API key").press("Enter");
    }

    /** Goes from a task of Ben to his library, whose requests get no response. @param {Page} page */
    async function expectNothingOfAnn(page) {
        await button(page, "Ben · sets").waitFor();
        await page.route("**/v1/tasks?*", () => {});
        await page.evaluate((id) => location.assign(`#/tasks/${id}`), bensTask);
        await page.getByRole("heading", { name: "a plain box" }).waitFor();
        await page.getByRole("link", { name: "← Library" }).click();
        await page.getByRole("heading", { name: "Library" }).waitFor();
        assert.doesNotMatch(await page.content(), /secret/);
        assert.equal(await page.getByLabel("What should it be?").inputValue(), "");
        assert.equal(await page.getByLabel("Search").inputValue(), "");
    }

    /** @param {Page} page */
    async function useBensLink(page) {
        const link = /\/login\/\w+/.exec(studio.run("keys", "invite", "Ben", "--team", "sets"))?.[0];
        await page.goto(`${address}/#${link}`);
        await button(page, "Use the link").click();
    }

    test("shows the next user nothing of the previous library", async () => {
        const page = await openAsAnn();
        await page.getByLabel("Search").fill("");
        await page.waitForURL(`${address}/#/`);
        await page.getByText(SECRET).click();
        await page.getByRole("heading", { name: SECRET }).waitFor();
        await logOut(page);
        await page.evaluate((id) => location.assign(`#/tasks/${id}`), bensTask);
        await page.getByText("Log in to see this object.").waitFor();
        await logIn(page, ben);
        await expectNothingOfAnn(page);
    });

    test("reaches the other tabs", async () => {
        const page = await openAsAnn();
        const other = await page.context().newPage();
        await other.goto(address);
        await logOut(other);
        await logIn(page, ben);
        await expectNothingOfAnn(page);
    });

    test("also comes with another user's link", async () => {
        const page = await openAsAnn();
        await useBensLink(page);
        await expectNothingOfAnn(page);
    });

    test("keeps the link's login in a browser that forbids storage", async () => {
        const forbid = 'Storage.prototype.setItem = () => { throw new Error("forbidden"); }';
        const page = await openAsAnn((page) => page.addInitScript(forbid));
        await useBensLink(page);
        await expectNothingOfAnn(page);
    });

    test("forgets the admin key", async () => {
        const page = await openAsAnn();
        await page.getByRole("link", { name: "For operators" }).click();
        await page.getByLabel("Admin key").fill(await readFile(join(folder, "data", "admin-key"), "utf8"));
        await page.getByLabel("Admin key").press("Enter");
        await button(page, "Forget admin key").waitFor();
        await logOut(page);
        await page.getByRole("link", { name: "For operators" }).click();
        await page.getByRole("heading", { name: "The network now" }).waitFor();
        assert.equal(await page.getByLabel("Admin key").count(), 1);
    });

    test("keeps a list's receipts for its team only, and without the list's name", async () => {
        const page = await openAsAnn();
        const { batch } = await uploadList(page, LIST);
        /** @type {(key: string, account: string) => Promise<string | undefined>} */
        const previousBatchOf = async (key, account) => {
            await logIn(page, key);
            await page.getByRole("heading", { name: "Library" }).waitFor();
            const request = page.waitForRequest(
                (one) => one.method() === "POST" && /batches$/.test(one.url()),
            );
            await reviewList(page, LIST);
            await page.keyboard.press("Escape");
            await logOut(page, account);
            return (await request).postDataJSON().previous_batch;
        };
        await logOut(page);
        assert.doesNotMatch(await page.evaluate("JSON.stringify(localStorage)"), /secret/);
        assert.equal(await previousBatchOf(ben, "Ben · sets"), undefined);
        assert.equal(await previousBatchOf(ann, "Ann · props"), batch);
    });
});
