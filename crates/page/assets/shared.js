// Puts the viewer in place of the picture of a public result: on its page, in a frame, and in its file.

import { Viewer } from "./viewer.js";
import { letPageScroll } from "./viewer-scrolling.js";

const stage = document.querySelector("figure");
/** The place for buttons on the object. */
const tools = document.createElement("menu");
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
        stage.classList.remove("live");
        hint.textContent = "The object cannot be turned here: that needs WebGL 2.";
    };
    const onFirstFrame = () => {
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
        await viewer.show(await load(stage.dataset.splats ?? ""));
        return viewer;
    } catch {
        fail();
        if (Viewer.isSupported()) {
            hint.textContent = "The object could not be loaded.";
        }
    }
}

/** The splats at an address. Those in the page itself are compressed. @param {string} address */
async function load(address) {
    const { body } = await fetch(address);
    const plain = address.startsWith("data:") ? body?.pipeThrough(new DecompressionStream("gzip")) : body;
    return new Response(plain).arrayBuffer();
}
