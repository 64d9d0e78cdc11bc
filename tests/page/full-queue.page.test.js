// The web UI of a competition that refuses new tasks. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { test } from "node:test";
import { DESKTOP, expectNoBarriers, openPage, startBrowser } from "./browser.js";
import { ends, skip, startNetwork, until } from "./two-miners.js";

const REASON = /Task queue is full/;

/** Opens a network whose queue holds one task, and has that task. @param {number} retrySecs */
async function openFullNetwork(retrySecs) {
    const policy = { tasks: { open_max: 1, retry_after_secs: retrySecs } };
    const { url, key } = await startNetwork(policy, ["--simulate"]);
    const headers = { "x-api-key": key, "content-type": "application/json" };
    /** @type {(path: string, body?: object) => Promise<any>} */
    const call = async (path, body) => {
        const request = { method: body ? "POST" : "GET", headers, body: JSON.stringify(body) };
        return (await fetch(`${url}/v1/tasks${path}`, request)).json();
    };
    const blocker = await call("", { prompt: "a red robot" });
    const browser = await startBrowser();
    ends.push(() => browser.close());
    const page = await openPage(browser, { ...DESKTOP, reducedMotion: "reduce" });
    /** @type {(string | undefined)[]} The idempotency key of each refused request. */
    const refusals = [];
    page.on("response", (response) => {
        if (response.status() === 503) {
            refusals.push(response.request().headers()["idempotency-key"]);
        }
    });
    await page.goto(`${url}/#key=${key}/`);
    return {
        page,
        refusals,
        makeRoom: () => call(`/${blocker.id}/cancel`, {}),
        countTasks: async () => (await call("")).tasks.length,
    };
}

/** @type {(page: import("playwright-core").Page, text: string) => Promise<void>} */
async function order(page, text) {
    await page.getByLabel("What should it be?").fill(text);
    await page.getByLabel("What should it be?").press("Enter");
}

test("an order outlasts many refusals, and creates one task", { skip }, async () => {
    const { page, refusals, makeRoom, countTasks } = await openFullNetwork(1);
    await order(page, "a clay pot");
    await page.getByRole("dialog").getByText(REASON).waitFor();
    // Other temporary failures get four attempts.
    await until(async () => refusals.length > 4);
    await makeRoom();
    await page.waitForURL(/#\/tasks\//);
    await page.getByRole("dialog").waitFor({ state: "detached" });
    assert.deepEqual([await countTasks(), new Set(refusals).size], [2, 1]);
});

test("a long wait counts down, and can be stopped without losing the prompt", { skip }, async () => {
    const { page, refusals } = await openFullNetwork(300);
    await order(page, "a clay pot");
    const first = await page.getByRole("timer").innerText();
    assert.match(first, /Next attempt in [4-6]:\d\d/);
    await until(async () => (await page.getByRole("timer").innerText()) !== first);
    await expectNoBarriers(page, "the wait");
    await page.getByRole("button", { name: "Stop waiting" }).click();
    await until(() => page.getByRole("button", { name: "Make it" }).isEnabled());
    assert.equal(await page.getByLabel("What should it be?").inputValue(), "a clay pot");
    assert.deepEqual([await page.locator(".ask .error").textContent(), refusals.length], ["", 1]);
});

test("a list continues when there is room, and can be stopped while it waits", { skip }, async () => {
    const { page, makeRoom, countTasks } = await openFullNetwork(1);
    await order(page, "a clay pot\na clay cup");
    await page.getByRole("button", { name: "Generate 2 objects" }).click();
    await page.getByText(REASON).waitFor();
    await makeRoom();
    await page.getByText("1 of 2 accepted").waitFor();
    await page.getByText(REASON).waitFor();
    await page.getByRole("button", { name: "Stop sending" }).click();
    await page.getByRole("button", { name: "Generate 1 object" }).waitFor();
    assert.deepEqual([await page.getByText(REASON).count(), await countTasks()], [0, 2]);
});
