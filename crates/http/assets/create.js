// The first view: the prompt and the library, or for visitors an object and the way in.

import { keyForm } from "./access.js";
import { AskForm } from "./ask.js";
import { aside, block, fill, heading, queryOf, section } from "./dom.js";
import { key } from "./key.js";
import { Library } from "./library.js";
import { IS_ON_DEMAND, MAKER, MAKER_TITLE } from "./network.js";

/** It outlives the view, so that a look at another one loses no draft and stops no batch. */
const form = new AskForm();

/** @type {import("./app.js").View} */
export async function show(place, signal) {
    if (!key.get()) {
        return welcome(place, signal);
    }
    const title = heading("Your objects");
    title.className = "only-read";
    const library = new Library(signal);
    place.classList.add("work");
    fill(place, title, form.node, library.node, form.command.node);
    form.attach(signal, (destination) => {
        if (destination.startsWith("#/batches")) {
            location.hash = destination;
        } else {
            library.showNew(queryOf(destination));
        }
    });
}

/** @type {(place: HTMLElement, signal: AbortSignal) => Promise<void>} */
async function welcome(place, signal) {
    const words = block(
        "stack",
        heading(`Describe an object. ${MAKER_TITLE}s build it in 3D.`),
        aside(`Several ${MAKER}s make it at once. You choose the one you like, turn it, and download it.`),
    );
    const top = block("compose", words);
    fill(place, top);
    // The library needs no viewer, so that is loaded only here.
    const { gallery } = await import("./gallery.js");
    signal.throwIfAborted();
    const { large, winners } = gallery(signal, (prompt) => form.write(prompt));
    if (IS_ON_DEMAND) {
        top.append(block("ask", keyForm()), large);
    } else {
        top.append(large, form.node);
        place.append(winners, section("Your objects", keyForm()), form.command.node);
        form.attach(signal, () => {});
    }
}
