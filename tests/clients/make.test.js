// `sn17 make` and `login` with what people type and paste.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { PROGRAM, READY_WITHIN_MS, skip } from "../page/two-miners.js";
import { startWithFinishedTask, UNWRITABLE } from "./finished-task.js";

const options = { skip, timeout: 2 * READY_WITHIN_MS };
/** @type {ReturnType<typeof startWithFinishedTask> | undefined} */
let started;

/** A user with a new folder of work and a new home folder, who has logged in. */
async function user() {
    started ??= startWithFinishedTask();
    const network = await started;
    const [work, home] = await Promise.all([network.newFolder(), network.newFolder()]);
    /**
     * @param {string[]} words
     * @returns {Promise<{ works: boolean, stdout: string, stderr: string }>}
     */
    const run = (words, variables = {}, cwd = work) =>
        new Promise((resolve) => {
            const env = { HOME: home, ...variables };
            execFile(
                PROGRAM,
                words,
                { cwd, env, encoding: "latin1", maxBuffer: 1 << 26 },
                (error, stdout, stderr) => resolve({ works: !error, stdout, stderr }),
            );
        });
    /** @param {string[]} words */
    const works = async (words, variables = {}) => {
        const ended = await run(words, variables);
        assert.ok(ended.works, `${words}: ${ended.stderr}`);
        return ended.stdout;
    };
    await works(["login", "--url", network.url, "--key", network.key]);
    return {
        network,
        work,
        home,
        run,
        works,
        asked: (/** @type {string[]} */ ...words) => network.askedBy(() => run(["make", ...words])),
        /**
         * @param {string[]} words
         * @param {RegExp} said
         */
        async refuses(words, said, cwd = work) {
            const make = async () => assert.match((await run(["make", ...words], {}, cwd)).stderr, said);
            assert.equal(await network.askedBy(make), undefined);
        },
    };
}

test("no task is asked for unless its files can be written", options, async () => {
    const { work, refuses } = await user();
    const folders = ["b-2.glb", "c.glb.png", "out"];
    await Promise.all(folders.map((name) => mkdir(join(work, name))));
    const long = [300, 250].map((letters) => `${"a".repeat(letters)}.glb`);
    for (const out of ["out", `${UNWRITABLE}/a.glb`, "b.glb", "c.glb", ...long]) {
        await refuses(["a red robot", "-o", out, "--to", "glb", "-n", "2"], /cannot write/);
    }
    await refuses(["a red robot"], /without --out, .* cannot write/, UNWRITABLE);
    await refuses(["a red robot", "-o", "-", "-n", "2"], /standard output takes one result/);
    await refuses(["a red robot", "-o", "-", "--json"], /leave out --json/);
    assert.deepEqual((await readdir(work)).sort(), folders);
});

test("a picture's name or address is used as a picture, or refused", options, async () => {
    const { network, work, asked, refuses } = await user();
    await writeFile(join(work, "photo"), network.picture);
    await writeFile(join(work, "mug.heic"), "\0\0\0\x10ftypheic\0\0\0\0");
    await writeFile(join(work, "node.js"), "export {};");
    for (const words of [["photo"], [network.pictureUrl], ["--image", network.pictureUrl]]) {
        assert.ok((await asked(...words))?.image, `${words}`);
    }
    await refuses(["mug.heic"], /PNG, JPEG or WebP, not heic/);
    await refuses(["missing.avif"], /missing.avif does not exist/);
    await refuses(["--image", `${network.url}/none.png`], /download the image, and pass the file.*404/);
    for (const words of ["node.js", "web 2.0"]) {
        assert.equal((await asked(words))?.prompt, words);
    }
});

test("a competition's refusal of --wait-for says what to do", options, async () => {
    const { asked, refuses } = await user();
    await refuses(["a red robot", "--wait-for", "8h"], /competition.*leave out --wait-for/);
    assert.equal((await asked("--wait", "a red robot"))?.prompt, "a red robot");
});

test("seeds have up to 64 bits, and -1 is any", options, async () => {
    const { asked } = await user();
    assert.equal((await asked("a red robot", "--seed", "18446744069414584327"))?.seed, 7);
    assert.equal((await asked("a red robot", "--seed", "-1"))?.seed, null);
});

test("`-` is standard output, and `~` the home folder", options, async () => {
    const { network, work, home, works } = await user();
    const printed = await works(["make", "--task", network.task, "-o", "-", "--to", "ply", "--share"]);
    await works(["make", "--task", `${network.url}/#/tasks/${network.task}`, "--out=~/new/robot.ply"]);
    assert.ok(
        printed.startsWith("ply") && printed === (await readFile(join(home, "new/robot.ply"), "latin1")),
    );
    assert.deepEqual(await readdir(work), []);
});

test("an ending or --mesh asks for a mesh", options, async () => {
    const { network, work, works, refuses } = await user();
    await works(["make", "--task", network.task, "-o", "a.stl", "--size", "50", "--triangles", "1000"]);
    const stl = await readFile(join(work, "a.stl"));
    assert.ok(stl.readUInt32LE(80) <= 1000 && stl.length === 84 + 50 * stl.readUInt32LE(80));
    const { files } = JSON.parse(await works(["make", "--task", network.task, "--mesh", "--json"]));
    assert.match(await readFile(join(work, files[0].mesh), "latin1"), /^glTF.*baseColorTexture/s);
    await refuses(["a red robot", "--mesh", "-o", "a.ply"], /unsupported extension/);
    await works([
        "make",
        "--task",
        network.task,
        "--triangles",
        "500",
        "--texture-format",
        "png",
        "-o",
        "b.obj",
    ]);
    // The preview image is b.obj.png.
    assert.match(await readFile(join(work, "b.obj.mtl"), "utf8"), /^map_Kd b.obj.color.png$/m);
    await works(["make", "--task", network.task, "--size", "50", "--triangles", "500", "-o", "my toy.obj"]);
    assert.match(await readFile(join(work, "my toy.obj"), "utf8"), /^mtllib my_toy.obj.mtl$/m);
    assert.match(await readFile(join(work, "my_toy.obj.mtl"), "utf8"), /^map_Kd my_toy.obj.jpg$/m);
    assert.match(await readFile(join(work, "my_toy.obj.jpg"), "latin1"), /JFIF/);
});

test("keys and addresses are taken as they were pasted", options, async () => {
    const { network, run, works, refuses } = await user();
    const admin = (await readFile(join(network.folder, "data", "admin-key"), "utf8")).trim();
    for (const [unseen, route] of [
        ["\u200b", "/#/"],
        ["\r\n", "/v1/tasks"],
        ["\ufeff\u00a0", "/?from=chat"],
    ]) {
        const [url, key] = [network.url + route + unseen, unseen + network.key + unseen];
        assert.ok((await works(["login", "--url", url, "--key", key])).includes(`${network.url} as tester`));
        if (!/[#?]/.test(url)) await works(["login", url, "--key", key], { SN17_URL: url });
        await works(["login"], { SN17_URL: url, SN17_KEY: key });
        await works(["status", "--url", url, "--admin-key", admin + unseen]);
        await works(["keys", "list", "--url", url], { SN17_ADMIN_KEY: unseen + admin });
    }
    await refuses(["a red robot", "--key", "ab\u2060cd"], /U\+2060 at position 3/);
    const { stderr } = await run(["status", "--url", network.url], { SN17_ADMIN_KEY: "ab\u00adcd" });
    assert.match(stderr, /SN17_ADMIN_KEY has an invisible character, U\+00AD at position 3/);
});

test("the self-signed certificate is trusted once it is named", options, async () => {
    const { network, run, works } = await user();
    const data = join(network.folder, "data");
    const url = ["--url", network.url.replace("http:", "https:")];
    const trust = ["--trust-certificate", join(data, "tls", "certificate.pem")];
    const SN17_ADMIN_KEY = (await readFile(join(data, "admin-key"), "utf8")).trim();
    const fetch = ["make", "--task", network.task];
    const variables = { SN17_ADMIN_KEY, SN17_KEY: network.key };
    for (const command of [fetch, ["status"], ["keys", "list"], ["login"]]) {
        const { stderr } = await run([...command, ...url], variables);
        assert.match(stderr, /^error: .*certificate is not trusted.*name that file with --trust-certificate/);
        await works([...command, ...url, ...trust], variables);
    }
    await works(fetch);
});
