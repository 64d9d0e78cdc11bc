// `sn17 mcp` with the protocol's official client, started and called as assistants and workflow programs do it.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { ends, PROGRAM, READY_WITHIN_MS, skip, startNetwork, until } from "../page/two-miners.js";
import { startWithFinishedTask, UNWRITABLE } from "./finished-task.js";

const options = { skip, timeout: 2 * READY_WITHIN_MS };
/** @type {ReturnType<typeof startWithFinishedTask> | undefined} */
let started;

/** Starts the server in `/`, with a new home folder. */
async function assistant(/** @type {string[]} */ words, variables = {}) {
    started ??= startWithFinishedTask();
    const network = await started;
    const home = await network.newFolder();
    const env = { HOME: home, SN17_URL: network.url, SN17_KEY: network.key, ...variables };
    const client = new Client({ name: "test", version: "1" });
    await client.connect(
        new StdioClientTransport({ command: PROGRAM, args: ["mcp", ...words], cwd: "/", env }),
    );
    ends.push(() => client.close());
    /**
     * @param {string} name
     * @param {Record<string, unknown>} given
     */
    const call = async (name, given) => {
        const result = await client.callTool({ name, arguments: given });
        const content = /** @type {{ text?: string, mimeType?: string }[]} */ (result.content);
        const parts = content.map((part) => part.text ?? part.mimeType);
        return (result.isError ? "error: " : "") + parts.join("\n");
    };
    return {
        network,
        home,
        client,
        call,
        save: (/** @type {string} */ file) => call("save_object", { task: network.task, file }),
        asked: (/** @type {Record<string, unknown>} */ given) =>
            network.askedBy(() => call("make_object", given)),
        /**
         * @param {Record<string, unknown>} given
         * @param {RegExp} words
         */
        async refuses(given, words) {
            const task = await network.askedBy(async () =>
                assert.match(await call("make_object", given), words),
            );
            assert.equal(task, undefined);
        },
    };
}

test("arguments count as they were meant, and a wrong one is named", options, async () => {
    const { network, client, call, asked, refuses } = await assistant([]);
    const { tools } = await client.listTools();
    assert.ok(tools.every((tool) => tool.inputSchema.additionalProperties !== false));
    const looked = await call("look_at_object", { task: network.task, rank: "1", toolCallId: "call_1" });
    assert.match(looked, /^task .*image\/(png|jpeg)\nignored.*toolCallId$/s);
    for (const [seed, reaches] of [
        ["7.0", 7],
        [-1, null],
        [2 ** 32 + 7, 7],
        ["18446744069414584327", 7],
    ]) {
        const task = await asked({ prompt: "a red robot", image: "", results: null, seed });
        assert.deepEqual([task?.prompt, task?.seed], ["a red robot", reaches]);
    }
    await refuses({ prompt: "a red robot", seed: 7.5 }, /^error: `seed` must be a whole number/);
    await refuses({ prompt: "a red robot", sead: 7 }, /^error: .*did you mean `seed`/);
});

test("files are saved within the folder, which is made if need be", options, async () => {
    const { home, save } = await assistant(["--folder", "~/new/objects"]);
    const folder = join(home, "new", "objects");
    const names = {
        "models/a.glb": "models/a.glb",
        "b.glb": "~/new/objects/b.glb",
        "c d/e.glb": pathToFileURL(join(folder, "c d/e.glb")).href,
    };
    for (const [file, named] of Object.entries(names)) {
        assert.match(await save(named), /^saved/);
        assert.match(await readFile(join(folder, file), "latin1"), /^glTF/);
        assert.match(await save(named), /^error: .*files are never replaced/);
    }
    await symlink(home, join(folder, "link"));
    for (const outside of [
        "~/a.glb",
        "../a.glb",
        "link/new-2/a.glb",
        pathToFileURL(join(home, "a.glb")).href,
    ]) {
        assert.match(await save(outside), /^error: `file`: .* is not within/);
    }
});

test("a server that is started in the root has a folder of its own", options, async () => {
    const { home, client, save } = await assistant([]);
    assert.match(client.getInstructions() ?? "", /Files are in .*\/sn17-objects\.$/);
    assert.match(await save(join(home, "a.glb")), /is not within/);
    await save("a.glb");
    assert.match(await readFile(join(home, "sn17-objects", "a.glb"), "latin1"), /^glTF/);
});

test("a picture comes from the folder, from the web, or in the call", options, async () => {
    const { network, home, asked, refuses } = await assistant(["--folder", "~/objects"]);
    const [inside, outside] = [join(home, "objects", "my mug.png"), join(home, "private.png")];
    await Promise.all([inside, outside].map((file) => writeFile(file, network.picture)));
    const data = `data:image/png;base64,${network.picture.toString("base64")}`;
    for (const image of ["~/objects/my mug.png", pathToFileURL(inside).href, network.pictureUrl, data]) {
        assert.ok((await asked({ prompt: "", image }))?.image, image.slice(0, 50));
    }
    assert.ok((await asked({ prompt: "my mug.png" }))?.image);
    await refuses({ image: pathToFileURL(outside).href }, /^error: `image`: .* is not within/);
    await refuses({ prompt: "~/private.png" }, /is not within/);
    await refuses({ image: "data:image/png;base64,AAAA" }, /cannot use the `data:` URL as an image/);
});

test("a list and its pictures come from the folder, and its files go there", options, async () => {
    const { network, home, call, refuses } = await assistant(["--folder", "~/objects"]);
    await writeFile(join(home, "private.png"), network.picture);
    await writeFile(join(home, "private.txt"), "a secret");
    await writeFile(join(home, "objects", "props.csv"), "name,image\nmug,../private.png\n");
    const task = await network.askedBy(async () => {
        for (const given of [
            { folder: "../out", objects: ["a pot"] },
            { folder: "out", list: "~/private.txt" },
            { folder: "out", list: "props.csv" },
            { folder: "out", objects: [{ image: "~/private.png" }] },
        ]) {
            assert.match(await call("make_objects", given), /is not within/);
        }
    });
    assert.equal(task, undefined);
    await refuses({ prompt: "props.csv" }, /names a file/);
});

test("on demand an assistant makes several objects, and finds, labels and repeats one", options, async () => {
    const generator = ["--simulate", "--generator", "builtin:procedural", "--name", "own"];
    const { url, key, folder } = await startNetwork({ on_demand: { absent_secs: 900 } }, generator);
    const { home, call } = await assistant(["--folder", "~/objects"], { SN17_URL: url, SN17_KEY: key });
    await until(async () => /^own +ready/m.test(await call("list_generators", {})));
    execFileSync(PROGRAM, ["miners", "price", "own", "0.25"], { cwd: folder });

    const objects = [{ name: "Green Chair", prompt: "a green chair", seed: 7 }, "a red pot"];
    const several = { folder: "props", objects, generators: "own", format: "splat" };
    // The limit includes one call for a retry.
    assert.match(
        await call("make_objects", several),
        /^error: .*`paid_calls`: 3.*2 paid calls, about \$0\.50/s,
    );
    await until(async () => /^All are saved/.test(await call("make_objects", { ...several, paid_calls: 2 })));
    assert.match(await call("make_objects", several), /^All are saved/);
    assert.ok((await readFile(join(home, "objects/props/Green Chair.splat"))).length > 0);

    assert.match(await call("find_objects", { query: "chair" }), /did you mean `words`/);
    const found = (await call("find_objects", { words: "chair", tags: ["props"] })).trim().split("\n");
    assert.equal(found.length, 2);
    const task = found[1]?.split(" ")[0];
    assert.match(await call("label_object", { task, name: "椅子", tags: "final" }), /椅子.*props, final/);
    assert.match(await call("make_again", { task, same_seed: true }), /^task /);
    assert.equal((await call("find_objects", { tags: "final" })).match(/椅子/g)?.length, 2);
    assert.match(await call("make_object", { prompt: "a cup", generators: ["other"] }), /^error: .*other/);
});

test("an assistant corrects an asset, selects a version, and undoes a deletion", options, async () => {
    const generator = ["--simulate", "--generator", "builtin:procedural", "--name", "own"];
    const { url, key } = await startNetwork({ on_demand: { absent_secs: 900 } }, generator);
    const { home, call } = await assistant(["--folder", "~/objects"], { SN17_URL: url, SN17_KEY: key });
    await until(async () => /^own +ready/m.test(await call("list_generators", {})));
    const several = { folder: "props", objects: [{ name: "Seat", prompt: "a red chair" }], format: "splat" };
    await until(async () => /^All are saved/.test(await call("make_objects", several)));
    const first = await readFile(join(home, "objects/props/Seat.splat"));
    const download = async () => {
        const given = { batch: "props", folder: "copy", format: "splat" };
        await until(async () => /^All are saved/.test(await call("download_batch", given)));
        return readFile(join(home, "objects/copy/Seat.splat"));
    };
    assert.match(await call("list_batches", {}), /props/);
    assert.match(await call("show_batch", { batch: "props" }), /Seat/);

    const asset = { asset: "Seat", batch: "props" };
    const task = (await call("redo_asset", { ...asset, prompt: "a blue table" })).match(/^task (\S+):/)?.[1];
    assert.match(await call("list_versions", asset), /a red chair.*a blue table/s);
    assert.ok(!(await download()).equals(first));
    assert.match(await call("select_version", { ...asset, version: 3 }), /^error: .*no version 3/);
    assert.doesNotMatch(await call("select_version", { ...asset, version: 1 }), /^error/);
    assert.ok((await download()).equals(first));

    assert.match(await call("trash_object", { task }), /is in the trash/);
    assert.match(await call("find_objects", { trash: true }), new RegExp(`^${task} `, "m"));
    await call("restore_object", { task });
    assert.match(await call("find_objects", {}), new RegExp(`^${task} `, "m"));
});

test(
    "an assistant's calls for one folder share a batch, so a correction replaces its file",
    options,
    async () => {
        const generator = ["--simulate", "--generator", "builtin:procedural", "--name", "own"];
        const { url, key } = await startNetwork({ on_demand: { absent_secs: 900 } }, generator);
        const { home, call } = await assistant(["--folder", "~/objects"], { SN17_URL: url, SN17_KEY: key });
        await until(async () => /^own +ready/m.test(await call("list_generators", {})));
        const seats = [];
        for (const objects of [
            [{ name: "Seat", prompt: "a red chair" }],
            ["a red pot", "a green cup"],
            [{ name: "Seat", prompt: "a blue table" }],
        ]) {
            const several = { folder: "scene", objects, format: "splat" };
            await until(async () => /^All are saved/.test(await call("make_objects", several)));
            seats.push(await readFile(join(home, "objects/scene/Seat.splat")));
        }
        assert.deepEqual(await readFile(join(home, "objects/scene/previous/Seat.v1.splat")), seats[0]);
        assert.notDeepEqual(seats[2], seats[0]);
        assert.equal((await call("list_batches", {})).match(/scene/g)?.length, 1);

        const objects = [{ name: "Desk", prompt: "a blue table" }, "a blue pot", "a blue cup"];
        await until(async () =>
            /^All are saved/.test(await call("make_objects", { folder: "scene", objects, format: "splat" })),
        );
        assert.deepEqual(await readFile(join(home, "objects/scene/Seat.splat")), seats[2]);
    },
);

test("an assistant cancels a batch, and retries it only within the approved cost", options, async () => {
    // The generator never finishes, so the other rows keep waiting.
    const generator = ["--simulate", "--generator", "sh -c 'exec sleep 600' {prompt}", "--name", "own"];
    const { url, key, folder } = await startNetwork({ on_demand: { absent_secs: 900 } }, generator);
    const { client, call } = await assistant(["--folder", "~/objects"], { SN17_URL: url, SN17_KEY: key });
    await until(async () => /^own +ready/m.test(await call("list_generators", {})));
    execFileSync(PROGRAM, ["miners", "price", "own", "0.25"], { cwd: folder });
    const several = { folder: "props", objects: ["a red pot", "a blue pot", "a green pot"], paid_calls: 3 };
    const making = client.callTool({ name: "make_objects", arguments: several });
    await until(async () => (await call("find_objects", {})).match(/ pot/g)?.length === 3);
    assert.match(await call("cancel_batch", { batch: "props", running: true }), /^The batch is cancelled/);
    await making;

    assert.match(
        await call("retry_batch", { batch: "props" }),
        /^error: .*`paid_calls`: [34].*including 1 for retries.*\$0\.(50|75)/s,
    );
    assert.match(await call("find_objects", { status: "queued" }), /no object found/);
    assert.match(await call("retry_batch", { batch: "props", paid_calls: 3 }), /^Retrying [23] assets/);
    assert.match(await call("show_batch", { batch: "other" }), /^error: .*no batch is named/);
});

test("views need a front, stay within the folder, and need an on-demand network", options, async () => {
    const { network, home, refuses } = await assistant(["--folder", "~/objects"]);
    await writeFile(join(home, "private.png"), network.picture);
    await writeFile(join(home, "objects", "a.png"), network.picture);
    await refuses({ prompt: "a mug", left: "a.png" }, /`left` needs a front view/);
    await refuses({ front: "a.png", back: "~/private.png" }, /`back`: .* is not within/);
    await refuses({ front: "a.png", back: "a.png" }, /does not support views/);
    await refuses({ prompt: "a mug", options: { pbr: true } }, /does not support options/);
});

test("a source mesh is exported with the mesh options, alone and in a list", options, async () => {
    const obj = "v 0 0 0\\nv 2 0 0\\nv 0 1 0\\nv 0 0 1\\nf 1 3 2\\nf 1 2 4\\nf 1 4 3\\nf 2 3 4\\n";
    const generator = ["--simulate", "--generator", `sh -c 'printf "${obj}"' {prompt}`, "--name", "own"];
    const { url, key } = await startNetwork({ on_demand: { absent_secs: 900 } }, generator);
    const { home, call } = await assistant(["--folder", "~/objects"], { SN17_URL: url, SN17_KEY: key });
    const shape = { height: 3000, origin: "source" };
    await until(async () => /^own +ready/m.test(await call("list_generators", {})));
    // The network's other miners are offline, which would add a warning.
    const several = { folder: "props", objects: ["a wedge"], generators: "own", format: "obj", ...shape };
    await until(async () => /^All are saved/.test(await call("make_objects", several)));
    const task = (await call("find_objects", {})).split("\n")[1]?.split(" ")[0];
    assert.doesNotMatch(await call("save_object", { task, file: "one.obj", ...shape }), /warning|error/);
    for (const file of ["props/a-wedge.obj", "one.obj"]) {
        const saved = await readFile(join(home, "objects", file), "utf8");
        assert.equal(saved.match(/^f /gm)?.length, 4);
        assert.match(saved, /^v 6(\.0+)? 0/m);
    }
    assert.match(await call("save_object", { task, file: "two.obj", size: 5, ...shape }), /not both/);
    assert.match(await call("save_object", { task, file: "splats.glb", mesh: false }), /not a mesh/);
});

test("a server that cannot work lists its tools, says what to do, and spends no task", options, async () => {
    /** @type {[string[], object, RegExp][]} */
    const troubles = [
        [[], { SN17_KEY: "" }, /run `sn17 login/],
        [["--key", "ab\u200bcd"], {}, /U\+200B at position 3/],
        [["--trust-certificate", "~/none.pem"], {}, /--trust-certificate/],
        [["--folder", UNWRITABLE], {}, /another --folder/],
        [["--folder", `${UNWRITABLE}/new`], {}, /another folder with --folder/],
    ];
    for (const [words, variables, advice] of troubles) {
        const { client, refuses } = await assistant(words, variables);
        assert.equal((await client.listTools()).tools.length, 20);
        await refuses({ prompt: "a red robot" }, advice);
    }
});
