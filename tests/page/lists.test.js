// Pasted lists, names of files and ZIP archives, without a browser.

import assert from "node:assert/strict";
import { test } from "node:test";
import { distinctNames, fileName } from "../../crates/page/assets/file-name.js";
import { readList, writeList } from "../../crates/page/assets/list.js";
import { ZIP_BYTES_MAX, ZIP_FILES_MAX, Zip } from "../../crates/page/assets/zip.js";
import { unzip } from "./unzip.js";

test("what spreadsheets copy gives the clean list's rows", () => {
    const rows = [
        { name: "chair", prompt: 'a 20" chair, green' },
        { name: "=1+1", prompt: "an oak table" },
    ];
    for (const text of [
        'chair\ta 20" chair, green\n=1+1\tan oak table',
        'a 20" chair, green\tchair\t\ran oak table\t=1+1\t\r',
        '\ufeffProps\t\r\n\t\r\nName\tPrompt\r\nchair\t"a 20"" chair,\ngreen"\r\n\t\r\n=1+1\tan oak table\r\n',
        writeList(rows),
    ]) {
        assert.deepEqual(readList(text), rows, text);
    }
    assert.equal(readList("one\ttwo\tthree"), null);
    assert.deepEqual(readList(" \n\t\n"), []);
});

test("lines stay whole, whatever their punctuation", () => {
    const prompts = ['"Open" on a sign', "text", "a chair; green, old"];
    const rows = prompts.map((prompt) => ({ name: "", prompt }));
    assert.deepEqual(readList(prompts.join("\n")), rows);
    assert.deepEqual(readList(writeList(rows)), rows);
});

test("names of files are safe and distinct", () => {
    const names = ["../x", "X", "x 2", "CON", "com¹", "…", "绿色 椅子", "cafe\u0301", "Café"];
    assert.deepEqual(names.map(fileName).map(distinctNames()), [
        "x",
        "x-2",
        "x-2-2",
        "con-object",
        "com1-object",
        "object",
        "绿色-椅子",
        "café",
        "café-2",
    ]);
    assert.equal(Buffer.byteLength(fileName("𠮷".repeat(200))), 200);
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
