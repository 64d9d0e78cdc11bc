// What only the page of a public result has: buttons that copy, meshes, and its end in the visitor's time.

import { Problem } from "./api.js";
import { copyText } from "./dom.js";
import { requestFile, STORE_SILENCE_MS, transferFile } from "./file-transfer.js";
import { exportWarnings, MAKING } from "./mesh-file.js";
import { meshChoices, meshLooks, sourceChoices } from "./mesh-tools.js";
import { addTool, shown, showSplats, showUsual } from "./shared.js";

/** A link to the file store can expire, so a second one is tried. */
const LINKS_MAX = 2;
const FIRST_BYTE = { range: "bytes=0-0" };
const status = /** @type {HTMLElement} */ (document.getElementById("meshing"));
const stage = /** @type {HTMLElement} */ (document.querySelector("figure"));
const hasSource = "source" in stage.dataset;
const choices = hasSource ? sourceChoices() : meshChoices();
document.querySelector('nav:has([rel="ar"])')?.after(choices.node);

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

for (const link of document.querySelectorAll("a")) {
    if ("export" in link.dataset) {
        applyChoices(link);
    } else if ("store" in status.dataset && link.hasAttribute("download") && !link.href.endsWith(".html")) {
        link.addEventListener("click", (event) => {
            event.preventDefault();
            void withStatus(() => download(link, {}), "Preparing the download…");
        });
    }
}

const viewer = await shown;
if (viewer) {
    const looks = document.createElement("li");
    const button = addTool("", async () => {
        button.textContent = "Loading…";
        await withStatus(() => switchForm(viewer), hasSource ? "" : MAKING);
        refresh();
    });
    const refresh = () => {
        button.textContent = viewer.showsMesh ? "Show splats" : "Show mesh";
        looks.remove();
        if (viewer.showsMesh) {
            looks.replaceChildren(...meshLooks(viewer));
            button.parentElement?.after(looks);
        }
    };
    refresh();
}

/** Makes a link to a mesh follow the options, also for AR and when it is copied. @param {HTMLAnchorElement} link */
function applyChoices(link) {
    const preset = Object.fromEntries(new URLSearchParams(link.search));
    const query = () => ({ ...preset, ...choices.typed() });
    choices.node.addEventListener("input", () => {
        link.search = String(new URLSearchParams(query()));
    });
    // Safari opens AR only at a real click.
    if (link.rel === "ar" && link.relList.supports("ar")) {
        return;
    }
    link.addEventListener("click", (event) => {
        event.preventDefault();
        if (choices.read()) {
            void withStatus(() => download(link, query()), MAKING);
        }
    });
}

/**
 * A browser tells nobody why a download has failed, so the first byte is requested before. Returns the file's warnings.
 * @type {(link: HTMLAnchorElement, query: Record<string, string>) => Promise<string[]>}
 */
async function download(link, query) {
    /** @type {string[]} */
    let warnings = [];
    const ownUrl = new URL(link.href);
    let storeUrl = "";
    for (let links = 0; links < LINKS_MAX && !storeUrl; links++) {
        const reply = await requestFile(link.pathname, query, { headers: FIRST_BYTE });
        warnings = exportWarnings(reply.response);
        if (!reply.link) {
            break;
        }
        ownUrl.searchParams.set("direct", "1");
        storeUrl = (await isReachable(reply.link.url)) ? reply.link.url : "";
    }
    Object.assign(document.createElement("a"), { href: storeUrl || ownUrl.href, download: "" }).click();
    return warnings;
}

/** @param {string} url */
async function isReachable(url) {
    const signal = AbortSignal.timeout(STORE_SILENCE_MS);
    const response = await fetch(url, { headers: FIRST_BYTE, cache: "no-store", signal }).catch(
        () => undefined,
    );
    return response?.status === 206;
}

/** @param {import("./viewer.js").Viewer} viewer */
async function switchForm(viewer) {
    if (hasSource) {
        await (viewer.showsMesh ? showSplats : showUsual)(viewer, stage);
    } else if (viewer.showsMesh) {
        viewer.showSplats();
    } else {
        const mesh = await transferFile(status.dataset.mesh ?? "", { ...choices.typed(), size: "" });
        await viewer.showMesh(await mesh.arrayBuffer());
    }
    return [];
}

/**
 * Shows `progress` during an action, and afterwards its warnings or what went wrong.
 * @type {(action: () => Promise<string[]>, progress: string) => Promise<void>}
 */
async function withStatus(action, progress) {
    status.textContent = progress;
    try {
        status.textContent = (await action()).join(" ");
    } catch (error) {
        status.textContent = error instanceof Problem ? error.message : "The mesh cannot be shown here.";
    }
}
