// Runs a WASM program in V8 with the arguments, the standard output and the exit status of this process.

import { readFile } from "node:fs/promises";
import { WASI } from "node:wasi";

const [, , program, ...rest] = process.argv;
const wasi = new WASI({ version: "preview1", args: [program, ...rest], returnOnExit: true });
const module = await WebAssembly.compile(await readFile(program));
const imports = wasi.getImportObject();
// Every program imports the clock for its locks, but a program that read the clock could decide differently on another host.
imports.wasi_snapshot_preview1.clock_time_get = () => {
    throw new Error("the program has read the clock");
};
const instance = await WebAssembly.instantiate(module, imports);
process.exitCode = wasi.start(instance);
