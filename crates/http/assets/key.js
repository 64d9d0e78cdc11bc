// The API key. One that lasts is in the browser's local storage; any other is gone when its tab is closed.

import { IS_ON_DEMAND } from "./network.js";

const NAME = "sn17-key";

/** Told when a page that had no key gets one, also from another tab. Any other change loads the page again. */
export const logins = new EventTarget();

/**
 * A stored text. If the browser forbids storage, it lasts until the page is loaded again.
 * @param {"localStorage" | "sessionStorage"} storage
 * @param {string} name
 */
export function stored(storage, name) {
    let unsaved = "";
    return {
        get() {
            try {
                return window[storage].getItem(name) ?? unsaved;
            } catch {
                return unsaved;
            }
        },
        isSaved: () => unsaved === "",
        /** @param {string} value empty to remove it */
        set(value) {
            unsaved = "";
            try {
                value ? window[storage].setItem(name, value) : window[storage].removeItem(name);
            } catch {
                unsaved = value;
            }
        },
    };
}

const ofTab = stored("sessionStorage", NAME);
const lasting = stored("localStorage", NAME);

/** The key to which everything in this page belongs. */
let current = savedKey();
let isEnding = false;

export const key = {
    /** The key, or nothing. */
    get: () => current,
    lasts: () => current === lasting.get(),
    /** False if the browser forbids storage. */
    survivesReload: () => ofTab.isSaved() && lasting.isSaved(),
    /** `address` is the view that follows if this ends a login. @type {(value: string, options: { lasts: boolean, address?: string }) => void} */
    set(value, { lasts, address }) {
        // A late 401 must not remove the next login.
        if (isEnding) {
            return;
        }
        ofTab.set(lasts ? "" : value);
        if (lasts || lasting.get() === value) {
            lasting.set(lasts ? value : "");
        }
        followSavedKey(address);
    },
    /** Drops a key that the network refuses. Another one that lasts takes its place. */
    forget: () => key.set("", { lasts: key.lasts() }),
    logOut: (address = "#/") => key.set("", { lasts: true, address }),
};

addEventListener("storage", () => followSavedKey());
// A page in the back/forward cache misses storage events.
addEventListener("pageshow", () => followSavedKey());
// Unsent work must not keep a login alive. This listener is the first, because the other modules import this one.
addEventListener("beforeunload", (event) => isEnding && event.stopImmediatePropagation());

function savedKey() {
    return ofTab.get() || lasting.get();
}

/** @param {string} [address] */
function followSavedKey(address) {
    if (isEnding || current === savedKey()) {
        return;
    }
    if (current) {
        // The query may hold a search.
        endLogin(address ?? location.hash.replace(/\?.*/, ""));
    } else {
        current = savedKey();
        logins.dispatchEvent(new Event("login"));
    }
}

/** A reload drops every module's state and every open request, so that the next user sees none of them. @param {string} address */
function endLogin(address) {
    isEnding = true;
    current = "";
    document.body.replaceChildren();
    history.replaceState(null, "", address || "#/");
    location.reload();
}

/**
 * Takes over a key from an address that begins with `#key=`, and removes it from there. Only `--open` opens such an
 * address, so it counts only on this machine: elsewhere a stranger's link could make people work with the stranger's key.
 */
export function takeFromAddress() {
    const [, value, view] = /^#key=([^&/]*)&?(.*)$/.exec(location.hash) ?? [];
    if (value === undefined) {
        return;
    }
    history.replaceState(null, "", `#${view || "/"}`);
    if (["localhost", "127.0.0.1", "[::1]"].includes(location.hostname)) {
        const given = decodeURIComponent(value);
        // It never replaces another login that lasts.
        const lasts = lasting.get() ? lasting.get() === given : IS_ON_DEMAND;
        key.set(given, { lasts, address: location.hash });
    }
}
