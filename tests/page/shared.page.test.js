// A shared object on others' pages, as the program serves it. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { get } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { before, describe, test } from "node:test";
import { pathToFileURL } from "node:url";
import { colors, openPage, PHONE, startBrowser } from "./browser.js";
import { ends, READY_WITHIN_MS, skip, startNetwork, until } from "./two-miners.js";
import { ball } from "./viewer-page.js";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {[number, number]} Point */

const PROMPT = "Grüne Kugel ボール";
/** Small, since the browser draws in software. */
const WINDOW = { viewport: { width: 640, height: 560 } };
const SMALL_PHONE = { ...PHONE, deviceScaleFactor: 1 };

describe("a shared object", { skip, timeout: 4 * READY_WITHIN_MS }, () => {
    /** @type {import("playwright-core").Browser} */
    let browser;
    /** @type {Awaited<ReturnType<typeof startNetwork>>} */
    let network;
    /** @type {{ url: string, embed: string }} */
    let shared;
    let blog = "";

    before(async () => {
        network = await startNetwork({}, ["--network-name", "Clay <Works>"]);
        const headers = { authorization: `Bearer ${network.key}`, "content-type": "application/json" };
        /** @type {(path: string, body: object) => Promise<any>} */
        const post = async (path, body) =>
            (await fetch(network.url + path, { method: "POST", headers, body: JSON.stringify(body) })).json();
        const task = await post("/v1/tasks", { prompt: PROMPT, results: 1 });
        (await network.startMiner(0))(ball(8000, [0.01, 0.05]));
        shared = await until(async () => {
            const answer = await post(`${task.url}/share`, {});
            return "embed" in answer && answer;
        });

        const server = createServer((request, response) => {
            const sandbox = request.url === "/sandbox" ? ' sandbox="allow-scripts"' : "";
            const frame = shared.embed.replace("<iframe", `<iframe${sandbox}`);
            const head =
                '<!doctype html><meta charset="utf-8"><meta name="viewport" content="width=device-width">';
            response
                .setHeader("content-type", "text/html")
                .end(`${head}${frame}<p style="margin-top:3000px">End`);
        });
        await once(server.listen(0, "127.0.0.1"), "listening");
        ends.push(() => server.close());
        blog = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
        browser = await startBrowser();
        ends.push(() => browser.close());
    });

    /**
     * Opens a page with the object, which stands still.
     * @param {string} address
     * @param {import("./browser.js").Device} device
     */
    async function open(address, device) {
        const page = await openPage(browser, { ...device, reducedMotion: "reduce" });
        await page.goto(address);
        const place = address.startsWith(blog) ? page.frameLocator("iframe") : page;
        await place.getByText("to turn").waitFor();
        const canvas = place.locator("canvas");
        await until(async () => (await colors(canvas)) > 100);
        // Without the hint and the frame of the focus.
        const clip = { x: 60, y: 60, width: 280, height: 360 };
        const look = async () => (await page.screenshot({ clip })).toString("base64");
        /** Does something, and waits until the object looks different. @param {() => Promise<unknown>} act */
        const moves = async (act) => {
            const earlier = await look();
            await act();
            await until(async () => (await look()) !== earlier);
            assert.equal(await page.evaluate(() => scrollY), 0);
        };
        /** Does something, and waits until the page has scrolled. @param {() => Promise<unknown>} act */
        const scrolls = async (act) => {
            const earlier = await look();
            await act();
            await page.waitForFunction(() => scrollY > 0);
            await until(() => page.evaluate(backToTop));
            await until(async () => (await look()) === earlier);
        };
        return { page, place, look, moves, scrolls };
    }

    test("leaves the wheel to the page around it until it is clicked", async () => {
        const { page, place, moves, scrolls } = await open(blog, WINDOW);
        const wheel = () => page.mouse.move(240, 240).then(() => page.mouse.wheel(0, 100));
        await scrolls(wheel);
        await page.keyboard.down("Control");
        await moves(wheel);
        await page.keyboard.up("Control");
        await page.mouse.click(240, 240);
        await place.getByText("scroll to zoom").waitFor();
        await moves(wheel);
        await page.mouse.click(600, 240);
        await place.getByText("Ctrl and wheel").waitFor();
        await scrolls(wheel);
        await page.close();
    });

    for (const isFramed of [true, false]) {
        test(`leaves upright swipes to ${isFramed ? "the page around it" : "its own page"} until it is tapped`, async () => {
            const { page, place, moves, scrolls } = await open(isFramed ? blog : shared.url, SMALL_PHONE);
            assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
            const upwards = () => swipe(page, [[200, 400]], [[204, 300]]);
            await scrolls(upwards);
            await moves(() => swipe(page, [[100, 300]], [[200, 304]]));
            // biome-ignore format: two fingers, from and to
            await moves(() => swipe(page, [[200, 250], [200, 350]], [[200, 200], [200, 400]]));
            await page.touchscreen.tap(200, 300);
            await place.getByText("Drag to turn").waitFor();
            await moves(upwards);
            await page.close();
        });
    }

    test("turns in a sandboxed frame, and is sorted there as by a worker", async () => {
        /** @type {(() => Promise<string>)[]} */
        const pictures = [];
        for (const address of [blog, `${blog}/sandbox`]) {
            const { page, place, look, moves } = await open(address, WINDOW);
            assert.equal(page.workers().length, address === blog ? 1 : 0);
            await moves(() => place.locator("canvas").press("ArrowLeft"));
            pictures.push(look);
        }
        await until(async () => new Set(await Promise.all(pictures.map((look) => look()))).size === 1);
    });

    test("is saved under the letters of its prompt", async () => {
        const { page } = await open(shared.url, WINDOW);
        const download = page.waitForEvent("download");
        await page.getByRole("link", { name: "GLB for splat viewers" }).click();
        assert.equal((await download).suggestedFilename(), "grüne-kugel-ボール.glb");
    });

    test("copies its link and its HTML, fills the screen, and leads to its network", async () => {
        const { page } = await open(shared.url, {
            ...WINDOW,
            permissions: ["clipboard-read", "clipboard-write"],
        });
        for (const [name, expected] of Object.entries({
            "Copy link": shared.url,
            "Copy HTML": shared.embed,
        })) {
            await page.getByRole("button", { name }).click();
            await until(async () => (await page.evaluate(() => navigator.clipboard.readText())) === expected);
        }
        await page.getByText(/expires on \w+ \d+, \d{4}/).waitFor();
        await page.getByRole("button", { name: "Full screen" }).click();
        await page.waitForFunction(() => document.fullscreenElement?.tagName === "FIGURE");
        await page.getByRole("button", { name: "Leave full screen" }).click();
        await page.getByRole("link", { name: "Make your own" }).click();
        await page.getByLabel("What should it be?").waitFor();
        await page.getByRole("link", { name: "Clay <Works>" }).waitFor();
        await page.close();
    });

    test("says why there is no mesh, after it has waited for a busy network", async () => {
        const { page } = await open(shared.url, WINDOW);
        /** @type {Parameters<import("playwright-core").Route["fulfill"]>[0][]} */
        const answers = [
            { status: 503, headers: { "retry-after": "1" } },
            { status: 404, json: { message: "the splats have no surface" } },
            { status: 429, json: { message: "too many variants" } },
        ];
        await page.route(/\/mesh\./, (route) => route.fulfill(answers.shift()));
        await page.getByRole("link", { name: "STL" }).click();
        await page.getByText("The splats have no surface.").waitFor();
        await page.getByRole("button", { name: "Show mesh" }).click();
        await page.getByText("Too many variants.").waitFor();
        await page.close();
    });

    test("works as one file, without the network", async () => {
        const file = join(network.folder, "object.html");
        await writeFile(file, await (await fetch(`${shared.url}/object.html`)).text());
        const { page } = await open(pathToFileURL(file).href, { ...WINDOW, offline: true });
        await page.close();
    });

    test("has links with https if it is asked for by TLS", async () => {
        const address = shared.url.replace("http:", "https:");
        const ca = await readFile(join(network.folder, "data", "tls", "certificate.pem"));
        const [answer] = await once(get(address, { ca, servername: "localhost" }), "response");
        assert.ok((await text(answer)).includes(`content="${address}/card.jpg"`));
    });
});

/**
 * Moves fingers over the screen.
 * @param {Page} page
 * @param {Point[]} from
 * @param {Point[]} to
 */
async function swipe(page, from, to) {
    const session = await page.context().newCDPSession(page);
    const STEPS = 4;
    for (let step = 0; step <= STEPS; step++) {
        const touchPoints = from.map(([x, y], id) => {
            const [endX, endY] = to[id] ?? [x, y];
            return { id, x: x + ((endX - x) * step) / STEPS, y: y + ((endY - y) * step) / STEPS };
        });
        await session.send("Input.dispatchTouchEvent", {
            type: step === 0 ? "touchStart" : "touchMove",
            touchPoints,
        });
    }
    await session.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
}

/** In the browser: scrolls to the top, and says whether the page has stayed there, which it does not while it still glides. */
async function backToTop() {
    scrollTo(0, 0);
    for (let frame = 0; frame < 10; frame++) {
        await new Promise(requestAnimationFrame);
    }
    return scrollY === 0;
}
