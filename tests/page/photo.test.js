// How the web UI prepares a photo for a host's limit.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { openPage, startBrowser } from "./browser.js";
import { describeImage, quarters, withOrientation } from "./photos.js";
import { serveAssets } from "./serve-assets.js";

const BYTES_MAX = 20_000;
const SIDE_MAX = 128;
const HEAD = `<meta name="image-bytes" content="${BYTES_MAX}"><meta name="image-side" content="${SIDE_MAX}">`;
const LARGE = { width: 600, height: 300, grain: 60 };
/** The quarters of the upright image, for each Exif orientation from 1. */
const UPRIGHT = ["rgbw", "grwb", "wbgr", "bwrg", "rbgw", "brwg", "wgbr", "gwrb"];

describe("a photo", () => {
    /** @type {import("playwright-core").Page} */
    let page;
    let close = async () => {};

    before(async () => {
        const assets = await serveAssets();
        const browser = await startBrowser();
        close = () => browser.close().then(assets.close);
        page = await openPage(browser);
        await page.route("**/empty", (route) => route.fulfill({ contentType: "text/html", body: HEAD }));
        await page.goto(`${assets.address}/empty`);
    });
    after(() => close());

    /** What the web UI sends for a file. @param {Buffer} file */
    async function uploadOf(file) {
        const bytes = await page.evaluate(
            async ([module = "", base64 = ""]) => {
                const content = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
                const upload = await (await import(module)).uploadOf(new File([content], "mug.jpg"));
                return new Uint8Array(await upload.arrayBuffer());
            },
            ["/assets/any/photo.js", file.toString("base64")],
        );
        return Buffer.from(bytes);
    }

    /** @type {(file: Buffer, bytes: number) => Buffer} */
    const padded = (file, bytes) => Buffer.concat([file], bytes);

    test("is sent unchanged up to the host's limit", async () => {
        const file = await quarters(page, { width: 600, height: 300 });
        assert.ok((await uploadOf(padded(file, BYTES_MAX))).equals(padded(file, BYTES_MAX)));
        const scaled = await describeImage(page, await uploadOf(padded(file, BYTES_MAX + 1)));
        assert.deepEqual(scaled.size, [SIDE_MAX, SIDE_MAX / 2]);
    });

    for (const format of /** @type {const} */ (["jpeg", "png", "webp"])) {
        test(`in ${format} is turned upright once`, async () => {
            const file = await quarters(page, { ...LARGE, format });
            for (const [index, expected] of UPRIGHT.entries()) {
                const upload = await describeImage(
                    page,
                    await uploadOf(withOrientation(file, format, index + 1)),
                );
                assert.deepEqual(
                    [upload.quarters, upload.size],
                    [expected, index < 4 ? [128, 64] : [64, 128]],
                );
            }
        });
    }

    test("keeps its transparency, and shrinks until the PNG fits", async () => {
        const colors = ["#f00", "#0000", "#00f", "#fff"];
        const upload = await uploadOf(
            await quarters(page, { width: 140, height: 140, grain: 60, format: "png", colors }),
        );
        const { size, quarters: found } = await describeImage(page, upload);
        assert.ok(found === "r-bw" && upload.length <= BYTES_MAX && size[0] === 96, `${found} ${size}`);
    });

    test("is converted from its colour profile to sRGB", async () => {
        const colors = Array(4).fill("rgb(220 60 40)");
        const file = await quarters(page, { width: 600, height: 300, colors, colorSpace: "display-p3" });
        const redOf = async (/** @type {Buffer} */ image) =>
            (await describeImage(page, image)).pixels[0]?.[0] ?? 0;
        assert.ok((await redOf(file)) < 210, "the file's own values are not sRGB");
        assert.ok(Math.abs((await redOf(await uploadOf(padded(file, BYTES_MAX + 1)))) - 220) <= 3);
    });

    test("that the browser cannot decode is sent unchanged, or refused with the limit", async () => {
        assert.equal((await uploadOf(Buffer.alloc(BYTES_MAX, 1))).length, BYTES_MAX);
        await assert.rejects(
            uploadOf(Buffer.alloc(BYTES_MAX + 1, 1)),
            /mug.jpg has .* cannot scale it down.* at most 20 kB/,
        );
    });
});
