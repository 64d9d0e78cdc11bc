// A list's images, names of files and ZIP archives, without a browser.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { test } from "node:test";
import { distinctNames, stemOfName, stemOfPrompt } from "../../crates/http/assets/file-name.js";
import { digest } from "../../crates/http/assets/sha256.js";
import { ZIP_BYTES_MAX, ZIP_FILES_MAX, Zip } from "../../crates/http/assets/zip.js";
import { unzip } from "./unzip.js";

const document = { querySelector: () => null };
Object.assign(globalThis, { document, window: globalThis, addEventListener() {} });
const { attachImages } = await import("../../crates/http/assets/list-source.js");

test("SHA-256 is right on both sides of each block's end", () => {
    for (const length of [0, 1, 55, 56, 63, 64, 65, 119, 120, 100_000]) {
        const bytes = randomBytes(length);
        assert.deepEqual(
            Buffer.from(digest(bytes)),
            createHash("sha256").update(bytes).digest(),
            `${length} bytes`,
        );
    }
});

test("a row never gets another folder's image of the same name", () => {
    const rows = ["cup/front.png", "jug/front.png", "./Refs/Pot.png", "https://example.com/a.png"].map(
        (image, index) => ({ line: index + 1, image }),
    );
    const loose = [new File([], "front.png"), new File([], "pot.png")];
    const found = attachImages(rows, loose);
    assert.deepEqual(
        found.problems.map(({ line }) => line),
        [1, 2],
    );
    assert.deepEqual(
        found.items.map(({ file, row }) => file?.name ?? row.image),
        ["pot.png", rows[3]?.image],
    );

    const paths = ["art/jug/front.png", "art/teacup/front.png", "art/cup/front.png"];
    const folder = paths.map((webkitRelativePath) =>
        Object.assign(new File([], "front.png"), { webkitRelativePath }),
    );
    const { items } = attachImages(rows.slice(0, 2), folder);
    assert.deepEqual(
        items.map(({ file }) => file?.webkitRelativePath),
        [paths[2], paths[0]],
    );
});

test("an image in a cell becomes a file, so that it has the hash that `sn17 make` sends", async () => {
    const { items } = attachImages([{ line: 1, image: `data:image/png;base64,${btoa("pixels")}` }], []);
    assert.equal(await items[0]?.file?.text(), "pixels");
});

test("a safe name stays as typed, and an unsafe name loses only the unsafe characters", () => {
    for (const name of [
        "SM_Kitchen_Knife_01",
        "SM_Crate_A",
        "Green chair (old)",
        "椅子",
        "v1.2 Café",
        "Bob's mug",
    ]) {
        assert.equal(stemOfName(name), name);
    }
    const unsafe = ["../x", "Kitchen/Pot: large", "CON", "com¹", "nul.old", ".hidden.", "a\u202eblg", "???"];
    const safe = [
        "x",
        "Kitchen-Pot-large",
        "CON-object",
        "com¹-object",
        "nul-object.old",
        "hidden",
        "a-blg",
        "object",
    ];
    assert.deepEqual(unsafe.map(stemOfName), safe);
    assert.equal(stemOfName(`a${"𠮷".repeat(200)}`), `a${"𠮷".repeat(49)}`);
    assert.equal(stemOfPrompt("Bob's Green Chair!"), "bobs-green-chair");
});

test("names of files are distinct on every disk", () => {
    const names = ["../x", "X", "x-2", "cafe\u0301", "Café"];
    assert.deepEqual(names.map(stemOfName).map(distinctNames()), ["x", "X-2", "x-2-2", "café", "Café-2"]);
});

test("a ZIP has limits, and Python reads a full one", async () => {
    const zip = new Zip();
    assert.ok(zip.fits(ZIP_BYTES_MAX) && !zip.fits(ZIP_BYTES_MAX + 1));
    while (zip.fits(1)) {
        await zip.add(`椅子-${zip.files}.glb`, new Blob([`number ${zip.files}`]), new Date());
    }
    const files = unzip(Buffer.from(await zip.finish().arrayBuffer()));
    assert.equal(files.size, ZIP_FILES_MAX);
    assert.equal(String(files.get("椅子-999.glb")), "number 999");
});
