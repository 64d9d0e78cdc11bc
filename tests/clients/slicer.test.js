// PrusaSlicer slices our STL files. SN17_SLICER names the program.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { test } from "node:test";
import { PROGRAM, skip } from "../page/two-miners.js";

const { SN17_SLICER: slicer = "", SN17_FIXTURES: fixtures = "" } = process.env;
const OBJECTS = join(fixtures, "../models/objects");
const NAMES = "hydrant woodchair fridge crate lamp taxi ketchup oven pot grave".split(" ");
const LAYER_MM = 0.2;
/** Less is a dot, which comes loose. */
const AREA_MIN_MM2 = 30;

const lacking = !slicer && "PrusaSlicer is large; --full does it";

test("the first layer of each print is its base", { skip: skip || lacking }, (context) => {
    const folder = mkdtempSync(join(tmpdir(), "sn17-slicer-"));
    context.after(() => rmSync(folder, { recursive: true }));
    const [stl, gcode] = [join(folder, "a.stl"), join(folder, "a.gcode")];
    const settings = `--export-gcode --first-layer-height ${LAYER_MM} --skirts 0 --fill-density 0 --use-volumetric-e --retract-length 0`;
    const samples = existsSync(OBJECTS) ? NAMES.map((name) => join(OBJECTS, `${name}.spz`)) : [];
    const tooSmall = [ownChair(folder), ...samples].filter((file) => {
        execFileSync(PROGRAM, ["spz", "mesh", file, stl]);
        execFileSync(slicer, [...settings.split(" "), "--datadir", folder, "--output", gcode, stl]);
        const area = extruded(readFileSync(gcode, "utf8").split(";LAYER_CHANGE")[1] ?? "") / LAYER_MM;
        context.diagnostic(`${basename(file)}: ${area.toFixed(0)} mm²`);
        return area < AREA_MIN_MM2;
    });
    assert.deepEqual(tooSmall, []);
});

/** @param {string} folder */
function ownChair(folder) {
    writeFileSync(join(folder, "prompts.txt"), "a wooden chair");
    const bench = "bench --generator builtin:procedural --prompts prompts.txt --models synthetic -o report";
    execFileSync(PROGRAM, bench.split(" "), { cwd: folder });
    return join(folder, "report/objects/0001.spz");
}

/** In mm³. The count starts anew after each `G92`. @param {string} layer */
function extruded(layer) {
    const counts = layer
        .split("G92 E0")
        .map((part) => Number([...part.matchAll(/^G1 .*E([\d.]+)/gm)].at(-1)?.[1] ?? 0));
    return counts.reduce((sum, count) => sum + count, 0);
}
