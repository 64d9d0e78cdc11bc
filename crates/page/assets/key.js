// The API key. One that lasts is in the browser's local storage; any other is gone when its tab is closed.

import { IS_ON_DEMAND } from "./network.js";

const NAME = "sn17-key";

/** Told whenever the key changes, also in another tab. */
export const changes = new EventTarget();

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

export const key = {
    /** The key, or nothing. */
    get: () => ofTab.get() || lasting.get(),
    lasts: () => key.get() === lasting.get(),
    /** @type {(value: string, options: { lasts: boolean }) => void} */
    set(value, { lasts }) {
        ofTab.set(lasts ? "" : value);
        if (lasts || lasting.get() === value) {
            lasting.set(lasts ? value : "");
        }
        announce();
    },
    /** Drops a key that the network refuses. Another one that lasts takes its place. */
    forget: () => key.set("", { lasts: key.lasts() }),
    logOut: () => key.set("", { lasts: true }),
};

let announced = key.get();
addEventListener("storage", announce);

function announce() {
    if (announced !== key.get()) {
        announced = key.get();
        changes.dispatchEvent(new Event("change"));
    }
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
        key.set(given, { lasts });
    }
}
