// Exchanges the token of a login link for a key that lasts.

import { loadUsage } from "./account.js";
import { json, statusOf } from "./api.js";
import { block, button, fill, heading, link, paragraph } from "./dom.js";
import { key, stored } from "./key.js";
import { failure, loading, note, wordsOf } from "./parts.js";

/** People go on using the link in their chat as a bookmark. The end of its token is enough to know it again. */
const usedLink = stored("localStorage", "sn17-link");

/** @type {import("./app.js").View} */
export async function show(place, signal, token) {
    const title = heading("Log in");
    const ending = token.slice(-8);
    const leave = () => signal.aborted || location.replace("#/");
    const logIn = async () => {
        fill(place, title, loading());
        try {
            // Not aborted with the view: the answer comes only once.
            const answer = await json("/v1/login", { method: "POST", body: { token } });
            usedLink.set(ending);
            leave();
            key.set(answer.key, { lasts: true });
        } catch (error) {
            const status = statusOf(error);
            const mayPass = status === 0 || status === 429 || status >= 500;
            const onward = link("#/", key.get() ? "Continue with your current login" : "Log in with a key");
            const why = mayPass ? failure(error, logIn) : note("This link does not work.", wordsOf(error));
            fill(place, title, why, paragraph(onward));
        }
    };

    fill(place, title, loading());
    const owner = await presentOwner();
    const isKnownLink = owner !== null && usedLink.get() === ending;
    if (!token || isKnownLink) {
        leave();
    } else if (owner === null) {
        await logIn();
    } else {
        const words =
            "The link would replace that login. To come back, you would need its key or a new link.";
        // Replacing a login reloads the page, which would lose a new key that is only in memory.
        const use = () => (key.survivesReload() ? logIn() : key.logOut(`#/login/${token}`));
        const choice = block("row", button("Stay logged in", leave, "main"), button("Use the link", use));
        fill(place, title, note(`This browser is logged in as ${owner}.`, words), choice);
    }
}

/** Null if the browser has no key, or one that is refused. */
async function presentOwner() {
    try {
        return key.get() ? (await loadUsage({ fresh: true })).key.owner : null;
    } catch (error) {
        return statusOf(error) === 401 ? null : "somebody";
    }
}
