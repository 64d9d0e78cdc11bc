// The TypeScript client in Chromium, on a page of another origin. run.py starts this file.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { basename } from "node:path";
import { test } from "node:test";

const { startBrowser } = await import(`${process.env.SN17_PAGE_TESTS}/browser.js`);

async function servePackage(request, response) {
    const isModule = request.url.endsWith(".js");
    response.setHeader("content-type", isModule ? "text/javascript" : "text/html");
    response.end(isModule ? await readFile(`node_modules/sn17/dist/${basename(request.url)}`) : "<p>");
}

async function showResult(options) {
    const { Client } = await import("/index.js");
    const task = await new Client(options).generate("a red ball");
    const widths = [];
    for (const src of [
        URL.createObjectURL(new Blob([await task.download("png")])),
        await task.signedUrl("png"),
    ]) {
        const image = Object.assign(new Image(), { src });
        await image.decode();
        widths.push(image.naturalWidth);
    }
    // A 3D viewer fetches its mesh, which needs CORS.
    const mesh = await (await fetch(await task.signedUrl("glb"))).text();
    return { widths, magic: mesh.slice(0, 4) };
}

test("a page generates an object, and loads its files, also from signed URLs", async (context) => {
    const server = createServer(servePackage).listen(0, "127.0.0.1");
    context.after(() => server.close());
    await once(server, "listening");
    const browser = await startBrowser();
    context.after(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${server.address().port}/`);
    const options = { url: process.env.SN17_URL, key: process.env.SN17_KEY };
    const { widths, magic } = await page.evaluate(showResult, options);
    assert.ok(widths[0] > 0 && widths[0] === widths[1]);
    assert.equal(magic, "glTF");
});
