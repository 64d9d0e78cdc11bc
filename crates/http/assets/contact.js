// Whom the operator names for API keys. The server has written that into the page's head.

import { link } from "./dom.js";
import { setting } from "./network.js";

/** An https address or an email address, without the punctuation that may follow it. */
const ADDRESS = /((?<![\w:/])https:\/\/[^\s<>"]*[\w/=#-]|[\w.+-]+@[\w-]+(?:\.[\w-]+)+)/;

/** The operator's text, in which addresses are links. Empty if the operator names nobody. */
export function contact() {
    const text = setting("contact");
    const parts = text ? text.split(ADDRESS) : [];
    // Every second part is an address.
    return parts.map((part, index) =>
        index % 2 === 0 ? part : link(part.startsWith("https:") ? part : `mailto:${part}`, part),
    );
}
