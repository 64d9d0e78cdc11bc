// The controls for a mesh, on a task's page and on a shared one.

import { block, element } from "./dom.js";

/** Fields for the triangles and the size. */
export function meshChoices() {
    const triangles = element("input", { type: "number", min: 100, max: 200_000, placeholder: "50000" });
    const size = element("input", {
        type: "number",
        min: 1,
        max: 1e6,
        step: "any",
        placeholder: "100 to print",
    });
    const typed = () => ({ triangles: triangles.value, size: size.value });
    return {
        typed,
        node: block(
            "choices",
            element("label", {}, "Most triangles", triangles),
            element("label", {}, "Longest side, mm", size),
        ),
        /** @returns {Record<string, string> | null} null if the browser shows what is wrong */
        read: () => (triangles.reportValidity() && size.reportValidity() ? typed() : null),
    };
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
