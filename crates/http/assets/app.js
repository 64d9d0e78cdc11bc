// The page's frame: the header, the footer, and the view that the address's fragment names.

import { keyButton } from "./access.js";
import { block, element, fill, link, NETWORK_NAME, paragraph } from "./dom.js";
import { logins, takeFromAddress } from "./key.js";
import { IS_ON_DEMAND, MAKER, MAKER_TITLE } from "./network.js";
import { failure } from "./parts.js";

/**
 * A view fills its place, and stops what it has begun when the signal ends it. It gets the rest of the address.
 * @typedef {(place: HTMLElement, signal: AbortSignal, rest: string) => void | Promise<void>} View
 */

/** The other views by the first part of their address. @type {Map<string, () => Promise<{ show: View }>>} */
const VIEWS = new Map([
    ["tasks", () => import("./task.js")],
    ["batches", () => import("./batches.js")],
    ["trash", () => import("./trash.js")],
    ["blind", () => import("./blind.js")],
    ["duels", () => (IS_ON_DEMAND ? home() : import("./duels.js"))],
    ["login", () => import("./login.js")],
    ["generators", () => import("./miners.js")],
    ["miners", () => import("./miners.js")],
    ["operator", () => import("./operator.js")],
    ["api", () => import("./reference.js")],
]);

const home = () => import("./create.js");

const [header, main, footer] = /** @type {[HTMLElement, HTMLElement, HTMLElement]} */ ([
    ...document.body.children,
]);
let current = new AbortController();

/** @param {boolean} [isFirst] whether the page has just been loaded */
async function navigate(isFirst = false) {
    const before = current;
    takeFromAddress();
    // A new key has shown the view already.
    if (current !== before) {
        return;
    }
    current.abort();
    current = new AbortController();
    const { signal } = current;
    const [area = "", ...rest] = location.hash.replace(/^#\/?|\?.*/g, "").split("/");
    if (area === "login") {
        // Before anything is awaited, so that the token stays neither in the address nor behind the back button.
        history.replaceState(null, "", "#/login");
    }
    for (const link of header.querySelectorAll("nav a")) {
        const isCurrent =
            link.getAttribute("href") === `#/${["tasks", "blind", "trash"].includes(area) ? "" : area}`;
        link.setAttribute("aria-current", isCurrent ? "page" : "false");
    }
    const place = block("view");
    try {
        const { show } = await (VIEWS.get(area) ?? home)();
        if (signal.aborted) {
            return;
        }
        fill(main, place);
        const ended = show(place, signal, decodeURIComponent(rest.join("/")));
        if (!isFirst) {
            scrollTo(0, 0);
            place.querySelector("h1")?.focus({ preventScroll: true });
        }
        await ended;
    } catch (error) {
        if (!signal.aborted) {
            place.querySelector(".loading")?.remove();
            place.append(failure(error, () => navigate()));
            fill(main, place);
        }
    }
}

const skip = (/** @type {Event} */ event) => {
    event.preventDefault();
    main.querySelector("h1")?.focus();
};
const icon = new URL("icon.svg", import.meta.url).href;
const logo = element("img", { src: icon, alt: "", width: 28, height: 28 });
const start = IS_ON_DEMAND
    ? [link("#/", "Library"), link("#/batches", "Batches")]
    : [link("#/", "Create"), link("#/duels", "Duels")];
const places = [...start, link(`#/${MAKER}s`, `${MAKER_TITLE}s`), link("#/api", "API")];
fill(
    header,
    element("a", { class: "skip", href: "#main", onclick: skip }, "Skip to content"),
    element("a", { class: "brand", href: "#/" }, logo, element("bdi", {}, NETWORK_NAME)),
    element("nav", { "aria-label": "Main" }, places),
    keyButton(),
);
fill(
    footer,
    paragraph(`This network runs on sn17: you describe objects, and ${MAKER}s build them in 3D.`),
    link("#/operator", "For operators"),
);
addEventListener("hashchange", () => {
    document.querySelector("dialog")?.close();
    void navigate();
});
logins.addEventListener("login", () => navigate());
// The library and the batches return to the last task themselves.
history.scrollRestoration = "manual";
navigate(true);
