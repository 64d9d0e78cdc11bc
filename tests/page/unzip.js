// Reads a ZIP with Python's library, which also checks its sums.

import { execFileSync } from "node:child_process";

const SCRIPT = `import io, json, sys, zipfile
archive = zipfile.ZipFile(io.BytesIO(sys.stdin.buffer.read()))
json.dump([[name, archive.read(name).hex()] for name in archive.namelist()], sys.stdout)`;

/** @param {Buffer} input */
export function unzip(input) {
    /** @type {[string, string][]} */
    const files = JSON.parse(
        execFileSync("python3", ["-c", SCRIPT], { input, encoding: "utf8", maxBuffer: 1e8 }),
    );
    return new Map(files.map(([name, hex]) => [name, Buffer.from(hex, "hex")]));
}
