// The first view: shows objects, asks for one by words or by a picture, and lists what this key has asked for.

import { askForKey, keyForm } from "./access.js";
import { hasEnded, json, Pictures, Problem, repeat } from "./api.js";
import { aside, block, button, element, fill, heading, section, span } from "./dom.js";
import { ago, counted, size } from "./format.js";
import { gallery } from "./gallery.js";
import { changes, key } from "./key.js";
import { attempts, commandBox, failure, loading, note, quoted } from "./parts.js";
import { causeOnCard, isBlocked } from "./waiting.js";

/** @typedef {import("./api.js").Task} Task */

const PICTURE_TYPES = ["image/png", "image/jpeg", "image/webp"];
/** The network's limit for a picture. Some hosts have a lower one, and say so. */
const PICTURE_BYTES_MAX = 20 * 2 ** 20;
const PROMPT_CHARS_MAX = 384;
const RESULTS_MAX = Number(document.querySelector('meta[name="results"]')?.getAttribute("content"));
const HINT = "Describe it, or drop a picture here";
const EXAMPLES = ["a red wooden robot", "a striped lighthouse"];
const REFRESH_MS = 5_000;

/** What the user has begun to ask for. It outlives the view, so that nothing is lost by a look at another one. */
const draft = { prompt: "", picture: /** @type {File | null} */ (null), results: RESULTS_MAX };

/** @type {import("./app.js").View} */
export function show(place, signal) {
    const command = commandBox("Ask from a shell");
    const { form, askFor } = askForm(signal, command.set);
    const { large, winners } = gallery(signal, askFor);
    const welcome = block(
        "stack",
        heading("Describe an object. Miners build it in 3D."),
        aside("Several miners make it at once. You choose the one you like, turn it, and download it."),
    );
    const own = ownTasks(signal);
    fill(
        place,
        block("compose", welcome, large, form),
        key.get() ? [own, winners] : [winners, own],
        command.node,
    );
}

/**
 * @param {AbortSignal} signal
 * @param {(command: string) => void} showCommand
 */
function askForm(signal, showCommand) {
    const words = element("textarea", {
        id: "prompt",
        rows: 2,
        maxlength: PROMPT_CHARS_MAX,
        placeholder: HINT,
    });
    const file = element("input", {
        id: "picture",
        type: "file",
        accept: PICTURE_TYPES.join(),
        class: "only-read",
    });
    const results = element("select", { "aria-label": "Number of results" });
    const preview = element("img", { alt: "The chosen picture" });
    const caption = element("p");
    const { error, attempt } = attempts();

    const update = () => {
        words.hidden = draft.picture !== null;
        chosen.hidden = draft.picture === null;
        examples.hidden = draft.picture !== null || draft.prompt !== "";
        showCommand(commandFor());
    };
    const write = (/** @type {string} */ text) => {
        draft.prompt = text;
        words.value = text;
        update();
        words.focus({ preventScroll: true });
    };
    const choose = (/** @type {File | null | undefined} */ picture) => {
        URL.revokeObjectURL(preview.src);
        error.textContent = picture ? objectionTo(picture) : "";
        draft.picture = (!error.textContent && picture) || null;
        file.value = "";
        if (draft.picture) {
            preview.src = URL.createObjectURL(draft.picture);
            caption.textContent = `${draft.picture.name}, ${size(draft.picture.size)}`;
        }
        update();
    };
    const take = (/** @type {Event} */ event, /** @type {DataTransfer | null} */ data) => {
        if (data?.files[0]) {
            event.preventDefault();
            choose(data.files[0]);
        }
    };
    const ask = async () => {
        if (!draft.picture && !draft.prompt.trim()) {
            throw new Problem(0, "Describe the object first, or choose a picture.");
        }
        if (await askForKey()) {
            send.disabled = true;
            const sent = json("/v1/tasks", { method: "POST", body: requestBody() });
            /** @type {Task} */
            const task = await sent.finally(() => send.toggleAttribute("disabled", false));
            Object.assign(draft, { prompt: "", picture: null });
            location.hash = `#/tasks/${task.id}`;
        }
    };

    const remove = button("Remove", () => choose(null));
    const chosen = block("chosen", preview, element("div", {}, caption, remove));
    const texts = EXAMPLES.map((text) => button(text, () => write(text), "quiet"));
    const examples = element("p", { class: "examples" }, "Try ", texts);
    const send = element("button", { class: "main" }, "Make it");
    const usePicture = element("label", { for: "picture", class: "button" }, "Use a picture");
    const row = block("row", file, usePicture, results, send);
    const label = element("label", { for: "prompt" }, "What should it be?");
    const form = element(
        "form",
        { class: "ask", onsubmit: attempt(ask) },
        label,
        words,
        chosen,
        examples,
        error,
        row,
    );

    for (let wanted = 1; wanted <= RESULTS_MAX; wanted++) {
        results.append(element("option", { value: wanted }, counted(wanted, "result")));
    }
    results.value = String(draft.results);
    results.onchange = () => {
        draft.results = Number(results.value);
        update();
    };
    words.oninput = () => write(words.value);
    words.onkeydown = (event) => {
        if (event.key === "Enter" && !event.shiftKey && !event.isComposing) {
            event.preventDefault();
            form.requestSubmit();
        }
    };
    file.onchange = () => choose(file.files?.[0]);
    document.addEventListener("paste", (event) => take(event, event.clipboardData), { signal });
    document.addEventListener("dragover", (event) => event.preventDefault(), { signal });
    document.addEventListener("drop", (event) => take(event, event.dataTransfer), { signal });
    signal.addEventListener("abort", () => URL.revokeObjectURL(preview.src));
    words.value = draft.prompt;
    choose(draft.picture);
    const askFor = (/** @type {string} */ prompt) => {
        choose(null);
        write(prompt);
        form.scrollIntoView({ block: "nearest" });
    };
    return { form, askFor };
}

/** Why a file cannot be used as a picture, or nothing. @param {File} file */
function objectionTo(file) {
    if (!PICTURE_TYPES.includes(file.type)) {
        return "This file is no PNG, JPEG or WebP picture. Choose another one.";
    }
    const limit = size(PICTURE_BYTES_MAX);
    return file.size > PICTURE_BYTES_MAX
        ? `The picture has ${size(file.size)}. Choose one of at most ${limit}.`
        : "";
}

function requestBody() {
    if (!draft.picture) {
        return { prompt: draft.prompt, results: draft.results };
    }
    const form = new FormData();
    form.set("image", draft.picture);
    form.set("results", String(draft.results));
    return form;
}

function commandFor() {
    const wish = { prompt: draft.prompt.trim() || EXAMPLES[0], results: draft.results };
    const body = draft.picture
        ? `-F ${quoted(`image=@${draft.picture.name}`)} \\\n  -F results=${draft.results}`
        : `-H "content-type: application/json" \\\n  -d ${quoted(JSON.stringify(wish))}`;
    return `curl ${location.origin}/v1/tasks \\\n  -H "Authorization: Bearer $SN17_KEY" \\\n  ${body}`;
}

/** @param {AbortSignal} signal */
function ownTasks(signal) {
    const place = block("stack", loading());
    const pictures = new Pictures(signal);
    let shown = "";
    const load = async () => {
        if (!key.get()) {
            shown = "";
            fill(place, keyForm());
            return;
        }
        try {
            /** @type {{ tasks: Task[] }} */
            const { tasks } = await json("/v1/tasks?limit=24", { signal });
            if (JSON.stringify(tasks) !== shown) {
                const cards = tasks.map((task) => taskCard(task, pictures));
                const nothing = note("Nothing here yet.", "Describe an object above, and it appears here.");
                fill(place, cards.length > 0 ? element("ul", { class: "gallery" }, cards) : nothing);
            }
            shown = tasks.every(hasEnded) ? "" : JSON.stringify(tasks);
        } catch (error) {
            shown = "";
            if (error instanceof Problem && error.status === 401) {
                key.forget();
            } else if (!signal.aborted) {
                fill(place, failure(error, load));
            }
        }
    };
    changes.addEventListener("change", load, { signal });
    void load();
    // Only what is open can change by itself.
    void repeat(REFRESH_MS, signal, async () => shown && load());
    return section("Your objects", place);
}

/**
 * @param {Task} task
 * @param {Pictures} pictures
 */
function taskCard(task, pictures) {
    const best = task.results.find((result) => result.best);
    const image = element("img", { alt: "" });
    const path = best?.pictures.front ?? task.image;
    if (path) {
        void pictures.show(image, path);
    }
    const isIdle = hasEnded(task) || isBlocked(task);
    const plate = span(`plate ${isIdle || path ? "" : "working"}`, image);
    const title = span("title", task.prompt ?? "From a picture");
    const state = span("soft", stateOf(task), " · ", ago(task.created_at));
    const parts = [plate, title, state, ...causeOnCard(task)];
    return element("li", {}, element("a", { href: `#/tasks/${task.id}` }, parts));
}

/** @type {(task: Task) => string} */
function stateOf(task) {
    const { status, results } = task;
    const made = counted(results.length, "result");
    const words = {
        queued: "In line",
        running: "Being made",
        succeeded: made,
        failed: results.length > 0 ? `${made}, late` : "Not made",
        cancelled: "Cancelled",
    };
    if (status === "running" && results.length > 0) {
        return `${made} so far`;
    }
    return isBlocked(task) ? "Waiting" : words[status];
}
