// What only the page of a public result has: buttons that copy, meshes, and its end in the visitor's time.

import { Problem } from "./api.js";
import { copyText } from "./dom.js";
import { fetchMesh, MAKING, MadeElsewhere } from "./mesh-file.js";
import { meshChoices, meshLooks } from "./mesh-tools.js";
import { addTool, shown } from "./shared.js";

const ELSEWHERE = "This address cannot make meshes: download the GLB mesh once, and it can be shown here.";
const status = /** @type {HTMLElement} */ (document.getElementById("meshing"));
const choices = meshChoices();
document.querySelector('nav:has([rel="ar"])')?.after(choices.node);
// Also for AR, and for a link that is copied.
choices.node.addEventListener("input", () => {
    for (const link of document.querySelectorAll("a")) {
        if (link.pathname.includes("/mesh.")) {
            link.search = String(new URLSearchParams(choices.typed()));
        }
    }
});

for (const time of document.querySelectorAll("time")) {
    time.textContent = new Date(time.dateTime).toLocaleString("en", {
        dateStyle: "long",
        timeStyle: "short",
    });
}

for (const button of document.querySelectorAll(".copy button")) {
    button.removeAttribute("hidden");
    button.addEventListener("click", () => copyText(button.previousElementSibling ?? button, button));
}

// A browser tells nobody why a download has failed, so the mesh is asked for first. Safari opens AR only at a real click.
for (const link of document.querySelectorAll('a[download][href*="/mesh."]')) {
    const path = link.getAttribute("href") ?? "";
    const download = async () => {
        await fetchMesh(path, choices.typed(), ELSEWHERE, { headers: { range: "bytes=0-0" } }).catch(
            (error) => {
                // A link may follow the redirect.
                if (!(error instanceof MadeElsewhere)) {
                    throw error;
                }
            },
        );
        Object.assign(document.createElement("a"), { href: link.getAttribute("href"), download: "" }).click();
    };
    link.addEventListener("click", (event) => {
        event.preventDefault();
        void withStatus(download);
    });
}

const viewer = await shown;
if (viewer) {
    const looks = document.createElement("li");
    const toggle = async () => {
        if (viewer.showsMesh) {
            looks.remove();
            return viewer.showSplats();
        }
        const mesh = await fetchMesh(status.dataset.mesh ?? "", { ...choices.typed(), size: "" }, ELSEWHERE);
        await viewer.showMesh(await mesh.arrayBuffer());
        looks.replaceChildren(...meshLooks(viewer));
        button.parentElement?.after(looks);
    };
    const button = addTool("Show mesh", async () => {
        button.textContent = "Loading…";
        await withStatus(toggle);
        button.textContent = viewer.showsMesh ? "Show splats" : "Show mesh";
    });
}

/** Says that a mesh is being made, and afterwards what went wrong. @param {() => Promise<void>} action */
async function withStatus(action) {
    status.textContent = MAKING;
    try {
        await action();
        status.textContent = "";
    } catch (error) {
        status.textContent = error instanceof Problem ? error.message : "The mesh cannot be shown here.";
    }
}
