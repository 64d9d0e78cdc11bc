// Clients that others' generators make of a network's `/openapi.json`. SN17_PYTHON names a Python that has the
// generators, and SN17_JAVA the Java that one of them needs.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { ends } from "../page/two-miners.js";

const { SN17_PYTHON: PYTHON = "", SN17_JAVA: JAVA = "" } = process.env;
const CALLER = fileURLToPath(new URL("generated.py", import.meta.url));
const noPython = PYTHON === "" && "SN17_PYTHON, a Python with the generators, is not set";

/**
 * @typedef {object} Generator
 * @property {string} name
 * @property {string} command writes the client into `client`
 * @property {boolean} hasForms whether its client can send a form where JSON is taken too
 * @property {string | false} skip why it cannot be used
 */

/** @type {Generator[]} */
export const GENERATORS = [
    {
        name: "openapi-generator",
        command: "openapi-generator-cli generate -i openapi.json -g python -o client",
        hasForms: false,
        skip: noPython || (JAVA === "" && "SN17_JAVA, the path of Java, is not set"),
    },
    {
        name: "openapi-python-client",
        // A warning means that it leaves something out.
        command: "openapi-python-client generate --path openapi.json --output-path client --fail-on-warning",
        hasForms: true,
        skip: noPython,
    },
];

/**
 * Generates a client for a network. `call` gives what the client returns; `unused` has the operations that were
 * not called yet.
 *
 * @param {Generator} generator
 * @param {{ url: string, key: string, folder: string }} network
 */
export async function generateClient({ name, command }, { url, key, folder }) {
    const cwd = join(folder, name);
    await mkdir(cwd);
    const description = await (await fetch(`${url}/openapi.json`)).text();
    await writeFile(join(cwd, "openapi.json"), description);
    const [program = "", ...words] = command.split(" ");
    const PATH = [dirname(PYTHON), dirname(JAVA), process.env.PATH].join(delimiter);
    // Java's optimising compiler takes longer than the work.
    const env = { ...process.env, PATH, JAVA_OPTS: "-XX:TieredStopAtLevel=1" };
    await promisify(execFile)(program, words, { cwd, env });

    const child = spawn(PYTHON, [CALLER, name, url, key], {
        cwd: join(cwd, "client"),
        stdio: ["pipe", "pipe", "inherit"],
    });
    const exit = once(child, "exit");
    ends.push(() => child.kill() && exit);
    const answers = createInterface(child.stdout)[Symbol.asyncIterator]();
    /** @type {{ operationId: string, tags: string[] }[]} */
    const operations = Object.values(JSON.parse(description).paths).flatMap(Object.values);
    const unused = new Set(operations.map(({ operationId }) => operationId));
    /**
     * @param {string} operation
     * @param {object} [parameters]
     * @param {{ model: string, fields: object }} [body]
     */
    const call = async (operation, parameters = {}, body = undefined) => {
        unused.delete(operation);
        const tag = operations.find(({ operationId }) => operationId === operation)?.tags[0];
        child.stdin.write(`${JSON.stringify({ tag, operation, parameters, ...body })}\n`);
        const { value, error } = JSON.parse((await answers.next()).value ?? "");
        assert.equal(error, undefined, `${operation}: ${error}`);
        return value?.base64 === undefined ? value : Buffer.from(value.base64, "base64");
    };
    return { call, unused };
}
