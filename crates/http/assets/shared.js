// Puts the viewer in place of the picture of a public result: on its page, in a frame, and in its file.

import { Viewer } from "./viewer.js";
import { letPageScroll } from "./viewer-scrolling.js";

const stage = document.querySelector("figure");
/** The place for buttons on the object. */
const tools = document.createElement("menu");
/** Says where the view differs from the download. */
const caveat = document.createElement("p");
/** The viewer, once it shows the object; nothing if it cannot. */
export const shown = stage ? show(stage) : Promise.resolve(undefined);

/**
 * Adds a button to the object.
 * @param {string} text
 * @param {() => void} action
 */
export function addTool(text, action) {
    const button = document.createElement("button");
    button.textContent = text;
    button.addEventListener("click", action);
    tools.appendChild(document.createElement("li")).append(button);
    return button;
}

/** @param {HTMLElement} stage */
async function show(stage) {
    const hint = stage.appendChild(document.createElement("figcaption"));
    const canvas = stage.appendChild(document.createElement("canvas"));
    const fail = () => {
        canvas.remove();
        tools.remove();
        caveat.remove();
        stage.classList.remove("live");
        hint.textContent = "The object cannot be turned here: that needs WebGL 2.";
    };
    const onFirstFrame = () => {
        // The viewer reports each file that it shows.
        if (tools.isConnected) {
            return;
        }
        stage.classList.add("live");
        stage.append(tools);
        canvas.inert = false;
        letPageScroll(stage, canvas, (words) => {
            if (canvas.isConnected) {
                hint.textContent = words;
            }
        });
    };
    // Not on an iPhone, nor in a frame without the permission.
    if (document.fullscreenEnabled) {
        const toggle = () =>
            document.fullscreenElement ? document.exitFullscreen() : stage.requestFullscreen();
        const button = addTool("Full screen", toggle);
        stage.addEventListener("fullscreenchange", () => {
            button.textContent = document.fullscreenElement ? "Leave full screen" : "Full screen";
        });
    }
    try {
        const viewer = new Viewer(canvas, { onFirstFrame, onLost: fail });
        // The page scrolls also while the object is loading.
        canvas.inert = true;
        caveat.role = "status";
        stage.append(caveat);
        await showUsual(viewer, stage);
        return viewer;
    } catch {
        fail();
        if (Viewer.isSupported()) {
            hint.textContent = "The object could not be loaded.";
        }
    }
}

/** Shows the source mesh if there is one, and otherwise the splats. @type {(viewer: Viewer, stage: HTMLElement) => Promise<void>} */
export async function showUsual(viewer, stage) {
    const { source: glb, sourceBytes } = stage.dataset;
    if (!glb) {
        return showSplats(viewer, stage);
    }
    try {
        // Imported only here, so that the page in one file does without it.
        const { fetchToView, showSource } = await import("./source-mesh.js");
        await showSource({ glb, bytes: Number(sourceBytes) }, async (path) => {
            caveat.textContent = path === glb ? "" : "Loading a preview…";
            await viewer.showOriginal(await (await fetchToView(path)).arrayBuffer());
            caveat.textContent = path === glb ? "" : "Simplified preview. Downloads have full detail.";
        });
    } catch {
        await showSplats(viewer, stage);
        caveat.textContent = "The source mesh cannot be shown, so you see its splat.";
    }
}

/** @type {(viewer: Viewer, stage: HTMLElement) => Promise<void>} */
export async function showSplats(viewer, stage) {
    await viewer.show(await load(stage.dataset.splats ?? ""));
    caveat.textContent = "";
}

/** The splats at an address. Those in the page itself are compressed. @param {string} address */
async function load(address) {
    if (!address.startsWith("data:")) {
        // Imported only here, so that the page in one file does without it.
        const { transferFile } = await import("./file-transfer.js");
        return (await transferFile(address)).arrayBuffer();
    }
    const { body } = await fetch(address);
    return new Response(body?.pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
}
