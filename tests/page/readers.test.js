// Every format that sn17 writes, opened by readers that others wrote. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import loadNiantic from "@adobe/spz";
import { validateBytes } from "gltf-validator";
import { Matrix4, Quaternion, Vector3 } from "three";
import { GaussianSplatPLYLoader } from "three/addons/loaders/GaussianSplatPLYLoader.js";
import { GLTFGaussianSplatLoaderExtension } from "three/addons/loaders/GLTFGaussianSplatLoaderExtension.js";
import { GLTFLoader } from "three/addons/loaders/GLTFLoader.js";
import { SPLATLoader } from "three/addons/loaders/SPLATLoader.js";
import { SPZLoader } from "three/addons/loaders/SPZLoader.js";
import { PROGRAM, skip } from "./two-miners.js";

const COLUMNS = "x y z f_dc_0 f_dc_1 f_dc_2 opacity scale_0 scale_1 scale_2 rot_0 rot_1 rot_2 rot_3".split(
    " ",
);
/** A spiral that widens upwards, which no turn or mirror leaves as it is. Its splats are long, and no two are alike. */
const OBJECT = Array.from({ length: 200 }, (_, index) => {
    const [height, wave] = [index / 200, (speed) => Math.sin(index * speed + speed)];
    const place = [(0.2 + height) * Math.cos(index), height, (0.2 + height) * Math.sin(index)];
    const sizes = [-3 + wave(5) / 2, -4 + wave(6) / 2, -5];
    return [...place, wave(1), wave(2), wave(3), 2 * wave(4), ...sizes, 0.7, wave(7), wave(8), wave(9)];
});
const [Y_UP, Y_DOWN] = [new Matrix4(), new Matrix4().makeRotationX(Math.PI)];

const folder = mkdtempSync(join(tmpdir(), "sn17-readers-"));
after(() => rmSync(folder, { recursive: true }));

const READERS = [
    ["Niantic's library", niantic, ["v2", "v3", "v4"]],
    ["three.js", three, ["v2", "v3", "v4", "glb", "splat", "ply"]],
    ["splat-transform", splatTransform, ["v2", "v3", "v4", "sog", "splat", "ply"]],
];
for (const [reader, read, formats] of READERS) {
    for (const format of formats) {
        test(`${reader} reads ${format}`, { skip }, async () => {
            const isDown = ["sog", "splat"].includes(format);
            const found = await read(converted(format));
            assert.equal(found.length, OBJECT.length);
            for (const wanted of OBJECT.map((row) => splat(row, isDown ? Y_DOWN : Y_UP))) {
                const same = found.find(({ place }) => distance(place, wanted.place) < 0.001);
                assert.ok(same, `no splat at ${wanted.place}`);
                assert.ok(distance(same.color, wanted.color) < 0.015, `${same.color} for ${wanted.color}`);
                const error = distance(same.shape, wanted.shape) / Math.hypot(...wanted.shape);
                assert.ok(error < 0.1, `size or direction are off by ${error}`);
            }
        });
    }
}

test("Khronos' validator finds nothing in glb but an extension that is newer than itself", {
    skip,
}, async () => {
    const { issues, info } = await validateBytes(new Uint8Array(readFileSync(converted("glb"))));
    assert.equal(info.totalVertexCount, OBJECT.length);
    const isNew = ({ code, pointer }) =>
        code === "MESH_PRIMITIVE_INVALID_ATTRIBUTE" && pointer.includes("KHR_gaussian_splatting:");
    assert.deepEqual(
        issues.messages.filter((issue) => issue.severity < 2 && !isNew(issue)),
        [],
    );
});

/** The file that sn17 makes of the object. */
function converted(format) {
    const header = [
        "ply",
        "format ascii 1.0",
        `element vertex ${OBJECT.length}`,
        ...COLUMNS.map((name) => `property float ${name}`),
    ];
    const [source, file] = ["source.ply", `${format}.${format[0] === "v" ? "spz" : format}`].map((name) =>
        join(folder, name),
    );
    writeFileSync(source, [...header, "end_header", ...OBJECT.map((row) => row.join(" ")), ""].join("\n"));
    execFileSync(PROGRAM, ["spz", "convert", source, file, "--to", format]);
    return file;
}

/** Place, colour with opacity, and the upper half of the covariance, from the columns of a PLY. */
function splat(row, turn = Y_UP) {
    const rotation = new Quaternion(...row.slice(11), row[10]).normalize();
    const axes = new Matrix4()
        .compose(new Vector3(), rotation, new Vector3(...row.slice(7, 10).map(Math.exp)))
        .premultiply(turn);
    const covariance = axes.clone().multiply(axes.transpose()).elements;
    return {
        place: new Vector3(...row).applyMatrix4(turn).toArray(),
        color: [...row.slice(3, 6).map((value) => 0.5 + 0.2820948 * value), 1 / (1 + Math.exp(-row[6]))],
        shape: [0, 1, 2, 5, 6, 10].map((index) => covariance[index]),
    };
}

function distance(one, other) {
    return Math.hypot(...one.map((value, index) => value - other[index]));
}

function item(values, index, size) {
    return [...values.slice(index * size, (index + 1) * size)];
}

async function niantic(file) {
    const library = await loadNiantic();
    const cloud = library.loadSpzFromBuffer(readFileSync(file), { to: library.CoordinateSystem.RUB });
    return Array.from(cloud.alphas, (alpha, index) => {
        const [place, color, sizes] = [cloud.positions, cloud.colors, cloud.scales].map((values) =>
            item(values, index, 3),
        );
        const [x, y, z, w] = item(cloud.rotations, index, 4);
        return splat([...place, ...color, alpha, ...sizes, w, x, y, z]);
    });
}

async function three(file) {
    const bytes = new Uint8Array(readFileSync(file)).buffer;
    const Loader = { spz: SPZLoader, splat: SPLATLoader, ply: GaussianSplatPLYLoader }[
        file.split(".").at(-1)
    ];
    const gltf = new GLTFLoader().register((parser) => new GLTFGaussianSplatLoaderExtension(parser));
    const geometry = Loader
        ? await new Loader().parse(bytes)
        : (await gltf.parseAsync(bytes, "")).scene.children[0].splatGeometry;
    const { position, color, covariance } = geometry.attributes;
    return Array.from({ length: position.count }, (_, index) => ({
        place: item(position.array, index, 3),
        color: item(color.array, index, 4).map((byte) => byte / 255),
        shape: item(covariance.array, index, 6),
    }));
}

function splatTransform(file) {
    execFileSync("node_modules/.bin/splat-transform", [file, `${file}.csv`], { stdio: "pipe" });
    const [names, ...rows] = readFileSync(`${file}.csv`, "utf8")
        .trim()
        .split("\n")
        .map((line) => line.split(","));
    return rows.map((row) => splat(COLUMNS.map((name) => Number(row[names.indexOf(name)]))));
}
