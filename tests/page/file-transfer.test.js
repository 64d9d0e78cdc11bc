// How the web UI downloads a file from a network's file store.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { openPage, startBrowser } from "./browser.js";
import { serveAssets } from "./serve-assets.js";

/** @typedef {Parameters<import("playwright-core").Route["fulfill"]>[0]} Response */

const KEY = "secret-key";
const FILE = "123456789";
const FILE_CRC32 = 0xcbf43926;
const WARNING = { "x-sn17-warning": "mesh_rebuilt: it is open" };
const CORS = { "access-control-allow-origin": "*" };
const STORED = { body: FILE, headers: CORS };
const EXPIRED = { status: 403, headers: CORS };
const DAMAGED = { body: "123456780", headers: CORS };
const DIRECT = { body: FILE, headers: WARNING };
const RECEIVED = `${FILE}, mesh_rebuilt: it is open`;

describe("a large file", () => {
    /** @type {import("playwright-core").Browser} */
    let browser;
    /** @type {Awaited<ReturnType<typeof serveAssets>>[]} The network and the store. */
    let servers = [];

    before(async () => {
        servers = [await serveAssets(), await serveAssets()];
        browser = await startBrowser();
    });
    after(() => Promise.all([browser.close(), ...servers.map((server) => server.close())]));

    /**
     * Opens a page on a mock network. The store refuses connections once its responses are used up.
     * @type {(stored: Response[], direct?: Response) => Promise<{ download: () => Promise<string>, requests: string[] }>}
     */
    async function open(stored, direct = DIRECT) {
        const [network, store] = servers.map((server) => server.address);
        const page = await openPage(browser);
        /** @type {string[]} */
        const requests = [];
        await page.route(`${network}/empty`, (route) =>
            route.fulfill({ contentType: "text/html", body: "" }),
        );
        await page.route(`${network}/v1/file?*`, (route) => {
            const isLink = route.request().url().includes("link=1");
            assert.equal(route.request().headers().authorization, `Bearer ${KEY}`);
            requests.push(isLink ? "link" : "direct");
            const body = JSON.stringify({ url: `${store}/blob`, bytes: FILE.length, crc32: FILE_CRC32 });
            const contentType = "application/vnd.sn17.link+json";
            return route.fulfill(isLink ? { body, contentType, headers: WARNING } : direct);
        });
        await page.route(`${store}/blob`, (route) => {
            requests.push(JSON.stringify(route.request().headers()).includes(KEY) ? "leak" : "store");
            const response = stored.shift();
            return response ? route.fulfill(response) : route.abort();
        });
        await page.goto(`${network}/empty`);
        const download = () =>
            page.evaluate(
                async ([folder, secret]) => {
                    (await import(`${folder}/key.js`)).key.set(secret, { lasts: false });
                    const response = await (await import(`${folder}/file-transfer.js`)).transferFile(
                        "/v1/file",
                    );
                    return `${await response.text()}, ${response.headers.get("x-sn17-warning")}`;
                },
                ["/assets/any", KEY],
            );
        return { download, requests };
    }

    test("comes from the store with the network's warnings, after a new link if the first has expired", async () => {
        const { download, requests } = await open([EXPIRED, STORED]);
        assert.equal(await download(), RECEIVED);
        assert.equal(requests.join(" "), "link store link store");
    });

    test("comes from the network if the store is blocked or damages it, and so does the next file", async () => {
        for (const stored of [[], [DAMAGED, { ...STORED, body: "1234" }]]) {
            const { download, requests } = await open(stored);
            assert.deepEqual([await download(), await download()], [RECEIVED, RECEIVED]);
            assert.equal(requests.join(" "), "link store link store direct direct");
        }
    });

    test("is checked also when the network sends it instead", async () => {
        await assert.rejects((await open([], { body: "1234" })).download(), /arrived damaged/);
    });

    test("that only a blocked store can send names the store, and no redirect is followed", async () => {
        const { download, requests } = await open([], {
            status: 302,
            headers: { location: `${servers[1]?.address}/blob` },
        });
        await assert.rejects(download(), /Only the file store at 127.0.0.1:\d+ can send this file/);
        assert.equal(requests.join(" "), "link store link store direct");
    });
});
