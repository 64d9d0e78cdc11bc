// Babylon.js shows every format upright and in its colours, if it is loaded as the docs say.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { openPage, startBrowser } from "../page/browser.js";
import { ends, READY_WITHIN_MS, skip } from "../page/two-miners.js";
import { checkGlass, writeGlass } from "./glass.js";

const HERE = fileURLToPath(new URL(".", import.meta.url));
/** The files of a result, each with its `--to`. */
const FILES = {
    "splat.glb": "glb",
    "splat.sog": "sog",
    "splat.splat": "splat",
    "splat.v2.spz": "v2",
    "splat.v4.spz": "v4",
    "splat.ply": "ply",
};

describe("Babylon.js", { skip }, async () => {
    const folder = await mkdtemp(join(tmpdir(), "sn17-babylon-"));
    ends.push(() => rm(folder, { recursive: true }));
    const browser = await startBrowser();
    ends.push(() => browser.close());
    const page = await openPage(browser, { viewport: { width: 200, height: 200 } });
    page.setDefaultTimeout(READY_WITHIN_MS);
    const address = await serve(folder, await pageWithCodeOfDocs());
    // It would fetch what it lacks from the web.
    await page.route(
        ({ origin }) => origin !== address,
        (route) => route.abort(),
    );
    await page.goto(address);

    for (const [file, format] of Object.entries(FILES)) {
        test(`Babylon.js shows ${file} upright and in its colours`, {
            timeout: READY_WITHIN_MS,
        }, async () => {
            writeGlass(folder, file, format);
            await page.evaluate(`show("/${file}", ${format === "glb" ? 1 : -1})`);
            await checkGlass(page.locator("canvas"));
        });
    }
});

/** A page whose `show` draws a file from the side of z that `front` names. */
async function pageWithCodeOfDocs() {
    const docs = await readFile(join(HERE, "../../docs/clients/files.md"), "utf8");
    const code = /```js\n([^`]*BABYLON[^`]*)```/.exec(docs)?.[1];
    assert.ok(code, "docs/clients/files.md has no code for Babylon.js");
    return `<!doctype html><body style="margin: 0"><canvas width="200" height="200"></canvas>
        <script src="/node_modules/babylonjs/babylon.js"></script>
        <script src="/node_modules/babylonjs-loaders/babylonjs.loaders.min.js"></script>
        <script>
            const engine = new BABYLON.Engine(document.querySelector("canvas"), false, { preserveDrawingBuffer: true });
            async function show(file, front) {
                engine.scenes[0]?.dispose();
                const scene = new BABYLON.Scene(engine);
                scene.clearColor = new BABYLON.Color4(1, 1, 1, 1);
                new BABYLON.ArcRotateCamera("", (front * Math.PI) / 2, 1.2, 2.2, BABYLON.Vector3.Zero(), scene);
                ${code}
                // The splats are ready once a worker has sorted them for a frame.
                do {
                    scene.render();
                    await new Promise(requestAnimationFrame);
                } while (!scene.isReady());
                scene.render();
            }
        </script>`;
}

/**
 * Serves a page, the files of a folder, and the packages.
 * @type {(folder: string, page: string) => Promise<string>}
 */
async function serve(folder, page) {
    const server = createServer(async (request, response) => {
        const path = new URL(request.url ?? "", "http://localhost").pathname;
        const file = join(path.startsWith("/node_modules/") ? HERE : folder, path);
        const body = path === "/" ? page : await readFile(file).catch(() => undefined);
        const type =
            path === "/"
                ? "text/html"
                : path.endsWith(".js")
                  ? "text/javascript"
                  : "application/octet-stream";
        response.writeHead(body === undefined ? 404 : 200, { "content-type": type }).end(body);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    ends.push(() => server.close());
    return `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
}
