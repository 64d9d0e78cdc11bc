// Every format of meshes, opened by readers that others wrote. SN17_MESH_READERS and SN17_BLENDER each name a Python.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after, test } from "node:test";
import { openPage, startBrowser } from "../page/browser.js";
import { PROGRAM, skip } from "../page/two-miners.js";

/** @typedef {{ triangles: number, bounds: number[][] }} Found */
/** @typedef {{ file: string, triangles: number }} Made */

/** A splat is rebuilt. The GLB of that rebuild is the source mesh, which is simplified further. */
const INPUTS = /** @type {const} */ (["splat", "source mesh"]);
const BUDGETS = { splat: 4000, "source mesh": 1500 };
/** The object is an egg with these radii, red at its top and blue at its bottom. */
const RADII = [0.5, 1, 0.25];
/** Its box in each format, along the format's own axes. */
const BOUNDS = {
    glb: [-0.5, -1, -0.25, 0.5, 1, 0.25],
    obj: [-0.5, -1, -0.25, 0.5, 1, 0.25],
    stl: [0, 0, 0, 40, 20, 80],
    "3mf": [0, 0, 0, 40, 20, 80],
    usdz: [-0.02, 0, -0.01, 0.02, 0.08, 0.01],
};
const FORMATS = /** @type {(keyof typeof BOUNDS)[]} */ (Object.keys(BOUNDS));
const { SN17_MESH_READERS: readers, SN17_BLENDER: blender } = process.env;
const withReaders = { skip: skip || (!readers && "SN17_MESH_READERS is not set") };

const folder = mkdtempSync(join(tmpdir(), "sn17-meshes-"));
after(() => rmSync(folder, { recursive: true }));
/** @type {Map<string, Made>} */
const files = new Map();

for (const input of INPUTS) {
    test(`Khronos' validator finds nothing in the GLB from a ${input}`, { skip }, async () => {
        const { validateBytes } = createRequire(new URL("../page/", import.meta.url))("gltf-validator");
        const { issues, info } = await validateBytes(new Uint8Array(readFileSync(made("glb", input).file)));
        assert.deepEqual([issues.numErrors, issues.numWarnings], [0, 0], JSON.stringify(issues.messages));
        assert.equal(info.totalTriangleCount, made("glb", input).triangles);
    });

    for (const format of FORMATS.filter((format) => format !== "usdz")) {
        test(`trimesh finds the ${format} from a ${input} closed`, withReaders, () => {
            const found = read(readers, "trimesh", made(format, input).file);
            check(found, made(format, input), BOUNDS[format]);
            assert.ok(found.closed);
        });
    }

    test(`USD's checkers find nothing in the USDZ from a ${input}`, withReaders, () => {
        const found = read(readers, "usd", made("usdz", input).file);
        check(found, made("usdz", input), BOUNDS.usdz);
        assert.deepEqual(found.faults, []);
    });

    for (const format of FORMATS.filter((format) => format !== "3mf")) {
        const options = { skip: skip || (!blender && "Blender is large; --full does it") };
        test(`Blender shows the ${format} from a ${input} upright`, options, () => {
            const found = read(blender, "blender", made(format, input).file);
            const [left = 0, bottom = 0, back = 0, right = 0, top = 0, front = 0] = BOUNDS[format];
            // In Blender z is up.
            check(
                found,
                made(format, input),
                format === "stl" ? BOUNDS.stl : [left, -front, bottom, right, -back, top],
            );
            assert.equal(found.coloured, format !== "stl");
        });
    }

    test(`three.js draws each format from a ${input}, the right way up`, { skip }, async (context) => {
        const browser = await startBrowser();
        context.after(() => browser.close());
        const page = await openPage(browser);
        const three = new URL("../page/node_modules/three", import.meta.url).pathname;
        const imports = '{"imports": {"three": "/build/three.module.js"}}';
        await page.route("http://localhost/**", (route) => {
            const { pathname } = new URL(route.request().url());
            const body = `<script type="importmap">${imports}</script>`;
            if (pathname.startsWith("/egg")) return route.fulfill({ path: folder + pathname });
            return route.fulfill(
                pathname === "/" ? { contentType: "text/html", body } : { path: three + pathname },
            );
        });
        await page.goto("http://localhost/");
        for (const format of FORMATS) {
            const found = await page.evaluate(draw, {
                format,
                // Only a rebuilt OBJ has vertex colours, which viewers would multiply with a source's texture.
                mtl:
                    format === "obj" && input !== "splat" ? `/${basename(made(format, input).file)}.mtl` : "",
                bytes: new Uint8Array(readFileSync(made(format, input).file)),
            });
            check(found, made(format, input), BOUNDS[format]);
            if (format !== "stl" && format !== "3mf") {
                const { top, bottom } = found;
                assert.ok(top > 100 && bottom < -100, `${format}: ${top} above ${bottom}`);
            }
        }
    });
}

/**
 * Runs in the page: loads a file, and looks at it from the front.
 * @param {{ format: string, mtl: string, bytes: Uint8Array }} file
 */
async function draw({ format, mtl, bytes }) {
    const load = (/** @type {string} */ module) => import(module);
    const THREE = await load("three");
    const name = { glb: "GLTF", obj: "OBJ", stl: "STL", "3mf": "3MF", usdz: "USD" }[format];
    const module = await load(`/examples/jsm/loaders/${name}Loader.js`);
    const loader = new module[`${name === "3MF" ? "ThreeMF" : name}Loader`]();
    if (mtl) {
        const { MTLLoader } = await load("/examples/jsm/loaders/MTLLoader.js");
        const manager = new THREE.LoadingManager();
        const materials = await new MTLLoader(manager).loadAsync(mtl);
        await new Promise((resolve) => {
            manager.onLoad = resolve;
            materials.preload();
        });
        loader.setMaterials(materials);
    }
    const loaded = await loader.loadAsync(URL.createObjectURL(new Blob([bytes.slice()])));
    const object = format === "stl" ? new THREE.Mesh(loaded) : (loaded.scene ?? loaded);
    const { min, max } = new THREE.Box3().setFromObject(object);
    const renderer = new THREE.WebGLRenderer({ preserveDrawingBuffer: true });
    renderer.setSize(64, 64);
    const camera = new THREE.OrthographicCamera(min.x, max.x, max.y, min.y, -max.z, -min.z);
    renderer.render(new THREE.Scene().add(object, new THREE.AmbientLight(0xffffff, Math.PI)), camera);
    const gl = renderer.getContext();
    /** By how much a point is more red than blue. @param {number} y */
    const redness = (y) => {
        const pixel = new Uint8Array(4);
        gl.readPixels(32, y, 1, 1, gl.RGBA, gl.UNSIGNED_BYTE, pixel);
        return Number(pixel[0]) - Number(pixel[2]);
    };
    const [bottom, top] = [redness(12), redness(52)];
    return { triangles: renderer.info.render.triangles, bounds: [min.toArray(), max.toArray()], top, bottom };
}

/** @type {(found: Found, made: Made, bounds: number[]) => void} */
function check(found, { file, triangles }, bounds) {
    assert.equal(found.triangles, triangles, file);
    const within = 0.04 * Math.max(...bounds);
    const isClose = found.bounds.flat().every((end, index) => Math.abs(end - Number(bounds[index])) < within);
    assert.ok(isClose, `${file}: ${found.bounds} for ${bounds}`);
}

/** @type {(python: string | undefined, reader: string, file: string) => any} */
function read(python, reader, file) {
    const printed = execFileSync(python ?? "", ["meshes.py", reader, file], { encoding: "utf8" });
    return JSON.parse(printed.match(/^found: (.*)$/m)?.[1] ?? printed);
}

/**
 * The file that sn17 makes of the egg, and the triangles that it reports.
 * @type {(format: string, input: (typeof INPUTS)[number]) => Made}
 */
function made(format, input) {
    const file = join(folder, `egg-from-${input.replace(" ", "-")}.${format}`);
    const known = files.get(file);
    if (known) return known;
    const source = input === "splat" ? join(folder, "egg.ply") : made("glb", "splat").file;
    if (input === "splat") writeFileSync(source, egg(20_000));
    const budget = BUDGETS[input];
    const size = ["glb", "obj"].includes(format) ? [] : ["--size", "80"];
    const words = ["spz", "mesh", source, file, "--triangles", `${budget}`, ...size];
    const triangles = Number(
        execFileSync(PROGRAM, words, { encoding: "utf8" }).match(/(\d+) triangles/)?.[1],
    );
    assert.ok(triangles > budget / 2 && triangles <= budget, `${triangles}`);
    files.set(file, { file, triangles });
    return { file, triangles };
}

/** @param {number} count */
function egg(count) {
    const names = "x y z f_dc_0 f_dc_1 f_dc_2 opacity scale_0 scale_1 scale_2 rot_0 rot_1 rot_2 rot_3".split(
        " ",
    );
    const rows = Array.from({ length: count }, (_, index) => {
        const [y, angle] = [1 - (2 * index + 1) / count, index * 2.399963];
        const direction = [Math.sqrt(1 - y * y) * Math.cos(angle), y, Math.sqrt(1 - y * y) * Math.sin(angle)];
        const colour = y > 0 ? [1.5, -1.5, -1.5] : [-1.5, -1.5, 1.5];
        return [
            ...direction.map((value, axis) => value * Number(RADII[axis])),
            ...colour,
            4,
            -4.7,
            -4.7,
            -4.7,
            1,
            0,
            0,
            0,
        ];
    });
    const header = [
        "ply",
        "format ascii 1.0",
        `element vertex ${count}`,
        ...names.map((name) => `property float ${name}`),
    ];
    return [...header, "end_header", ...rows.map((row) => row.join(" ")), ""].join("\n");
}
