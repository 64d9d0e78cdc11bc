// The controls for a mesh, on a task's page and on a shared one.

import { block, element } from "./dom.js";

/** Fields for the options of a mesh that is rebuilt from splats. */
export function meshChoices() {
    const triangles = numberField({ min: 100, max: 200_000, placeholder: "50000" });
    const size = sizeField();
    const fields = [labelled("Most triangles", triangles), labelled("Longest side, mm", size)];
    return choicesOf(fields, [triangles, size], () => ({ triangles: triangles.value, size: size.value }));
}

/** Fields for the options of a source mesh's exports. */
export function sourceChoices() {
    const triangles = numberField({ min: 100, max: 10_000_000, placeholder: "All" });
    const length = sizeField();
    const side = selectField({ size: "Longest side", height: "Height" });
    const origin = selectField({ "": "Automatic", base: "Base", center: "Centre", source: "As generated" });
    const sizes = [4096, 2048, 1024, 512, 256].map((pixels) => new Option(`${pixels} px`, String(pixels)));
    const textures = element("select", {}, new Option("As generated", ""), sizes);
    const rebuild = element("input", { type: "checkbox" });
    const fields = [
        labelled("Most triangles", triangles),
        labelled("Largest texture", textures),
        labelled("Size, mm", length),
        labelled("Size applies to", side),
        labelled("Origin", origin),
        element("label", { class: "tick" }, rebuild, "Rebuild a closed mesh from the splat"),
    ];
    return choicesOf(fields, [triangles, length], () => ({
        triangles: triangles.value,
        [side.value]: length.value,
        origin: origin.value,
        texture_size: textures.value,
        rebuild: rebuild.checked ? "1" : "",
    }));
}

/**
 * @param {HTMLElement[]} fields
 * @param {[triangles: HTMLInputElement, length: HTMLInputElement]} numbers
 * @param {() => Record<string, string>} values by query parameter
 */
function choicesOf(fields, numbers, values) {
    const typed = () => Object.fromEntries(Object.entries(values()).filter(([, value]) => value));
    const [triangles, length] = numbers;
    const usual = { triangles: triangles.placeholder, length: length.placeholder };
    return {
        typed,
        /** Shows what an empty field stands for. @param {import("./batch-api.js").MeshSettings} mesh */
        showDefaults(mesh) {
            triangles.placeholder = String(mesh.triangles ?? usual.triangles);
            length.placeholder = mesh.height ? `${mesh.height} high` : String(mesh.size ?? usual.length);
        },
        node: block("choices", fields),
        /** @returns {Record<string, string> | null} null if the browser shows what is wrong */
        read: () => (numbers.every((input) => input.reportValidity()) ? typed() : null),
    };
}

/** @type {(text: string, control: HTMLElement) => HTMLElement} */
function labelled(text, control) {
    return element("label", {}, text, control);
}

/** @param {Record<string, string | number>} settings */
function numberField(settings) {
    return element("input", { type: "number", ...settings });
}

function sizeField() {
    return numberField({ min: 1, max: 1e6, step: "any", placeholder: "100 to print" });
}

/** @param {Record<string, string>} texts by value */
function selectField(texts) {
    const options = Object.entries(texts).map(([value, text]) => new Option(text, value));
    return element("select", {}, options);
}

/**
 * The number of triangles that a viewer shows, and the choice of their look.
 * @param {import("./viewer.js").Viewer} viewer
 */
export function meshLooks(viewer) {
    const select = lookChoice((look) => viewer.setMeshLook(look));
    return [`${viewer.triangles.toLocaleString("en")} triangles `, select];
}

/** @param {(look: number) => void} onChange */
export function lookChoice(onChange) {
    const looks = ["Textured", "Untextured", "Wireframe"].map((name) => element("option", {}, name));
    const select = element("select", { "aria-label": "Look of the mesh" }, looks);
    select.onchange = () => onChange(select.selectedIndex);
    return select;
}
