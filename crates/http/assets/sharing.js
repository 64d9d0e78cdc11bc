// Makes a result public, and keeps a task for longer.

import { call, json } from "./api.js";
import { aside, block, button, element, link, paragraph } from "./dom.js";
import { ago } from "./format.js";
import { attempts } from "./parts.js";

/**
 * @param {import("./api.js").Task} task
 * @param {import("./api.js").Result} shown
 * @param {(task: import("./api.js").Task) => void} update
 */
export function sharing({ url, share, kept, expires_at }, shown, update) {
    const { error, attempt } = attempts();
    /** @type {(text: string, method: string, path: string, body?: object) => HTMLElement} */
    const action = (text, method, path, body) => {
        const act = async () => {
            await call(`${url}/${path}`, { method, body });
            update(await json(url));
        };
        return button(text, attempt(act));
    };
    const canKeep = !kept && expires_at !== null;
    const result = Number(shown.pictures.front.split("/").at(-2));
    return [
        element("h2", {}, canKeep ? "Share and keep" : "Public link"),
        share && paragraph("Anybody can see it at ", publicLink(share.url)),
        block(
            "row",
            share?.result !== result &&
                action(share ? "Share this one instead" : "Share", "POST", "share", { result }),
            share && action("Stop sharing", "DELETE", "share"),
            canKeep && action("Keep", "POST", "keep"),
        ),
        error,
        expires_at &&
            aside("Everything here is deleted ", ago(expires_at), kept ? "." : ", unless you keep it."),
    ];
}

/** The network may have another address for the public than this browser uses. @param {string} path */
function publicLink(path) {
    const made = link(path, location.origin + path);
    const show = (/** @type {Response} */ { headers }) => {
        const address = headers.get("content-location");
        if (address) {
            made.setAttribute("href", address);
            made.textContent = address;
        }
    };
    call(path, { method: "HEAD" }).then(show, () => {});
    return made;
}
