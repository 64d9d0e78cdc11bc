// The form that asks for objects: by words, a list, or pictures.

import { askForKey } from "./access.js";
import { Problem } from "./api.js";
import { batchTag, confirmBatch, fieldsOf, ROWS_MAX, sendBatch, sendRow } from "./batch.js";
import { block, button, element, field, span, toggleFor } from "./dom.js";
import { count, counted } from "./format.js";
import { GeneratorChoice } from "./generator-choice.js";
import { labelFields } from "./labels.js";
import { readList, writeList } from "./list.js";
import { IS_ON_DEMAND, RESULTS_MAX } from "./network.js";
import { attempts, commandBox, quoted } from "./parts.js";
import { PictureChoice } from "./picture-choice.js";

/** @typedef {import("./list.js").Row} Row */

const HINT = "Describe an object, paste a list, or drop pictures";
const EXAMPLE = { name: "", prompt: "a red wooden robot" };

export class AskForm {
    command = commandBox("Ask from a shell");
    #words = element("textarea", { id: "prompt", rows: 2, dir: "auto", placeholder: HINT });
    #perLine = element("input", { type: "checkbox", checked: true });
    #perLineField = field("One object for each line", this.#perLine);
    #results = element("select", { "aria-label": "Number of results" });
    #labels = labelFields({});
    #generators = new GeneratorChoice();
    #summary = span("soft summary");
    #send = element("button", { class: "main" });
    #controls = element("fieldset");
    #status = element("p", { role: "status" });
    #attempts = attempts();
    #pictures = new PictureChoice((objections) => {
        this.#attempts.error.textContent = objections.join("\n");
        this.#update();
    });
    /** The tag that the page has made up for a batch of which rows are left. */
    #openBatch = "";
    /** @type {(tag?: string) => void} */
    #onSent = () => {};

    constructor() {
        for (let wanted = 1; wanted <= RESULTS_MAX; wanted++) {
            this.#results.append(element("option", { value: wanted }));
        }
        this.#results.value = String(RESULTS_MAX);
        const options = block("options", this.#generators.node, this.#labels.name, this.#labels.tags);
        const toggle = toggleFor("Options", options);
        toggle.addEventListener("click", () => this.#loadGenerators());
        const usePictures = element("label", { for: "picture", class: "button" }, "Pictures");
        const choices = [this.#pictures.input, usePictures, this.#results, IS_ON_DEMAND && toggle];
        this.#controls.append(
            element("label", { for: "prompt" }, "What should it be?"),
            this.#words,
            this.#pictures.node,
            this.#perLineField,
            block("row", block("row", choices), this.#summary, this.#send),
            options,
        );
        const { error, attempt } = this.#attempts;
        const settings = {
            class: "ask",
            onsubmit: attempt(() => this.#submit()),
            oninput: () => this.#update(),
        };
        this.node = element("form", settings, this.#controls, this.#status, error);
        this.#words.onkeydown = (event) => {
            if (event.key === "Enter" && !event.shiftKey && !event.isComposing) {
                event.preventDefault();
                this.node.requestSubmit();
            }
        };
        // The rest of a batch is nowhere else.
        addEventListener("beforeunload", (event) => this.#openBatch && event.preventDefault());
        this.#update();
    }

    /**
     * @param {AbortSignal} signal ends the view that shows the form
     * @param {(tag?: string) => void} onSent gets a batch's tag
     */
    attach(signal, onSent) {
        this.#onSent = (tag) => signal.aborted || onSent(tag);
        this.#pictures.listen(signal);
        this.#loadGenerators();
    }

    /** @param {string} prompt */
    write(prompt) {
        this.#pictures.keepOnly([]);
        this.#keep([{ name: "", prompt }]);
        this.#words.focus();
    }

    #loadGenerators() {
        if (IS_ON_DEMAND) {
            // The library reports a network that does not answer.
            this.#generators.load().then(
                () => this.#update(),
                () => {},
            );
        }
    }

    /** @returns {Row[] | null} */
    #rows() {
        const { files } = this.#pictures;
        if (files.length > 0) {
            return files.map((picture) => ({
                picture,
                prompt: "",
                name: picture.name.replace(/\.\w+$/, ""),
            }));
        }
        const text = this.#words.value;
        return readList(this.#perLine.checked ? text : text.replace(/\s+/g, " "));
    }

    /** @returns {import("./batch.js").Settings} */
    #settings() {
        const results = Number(this.#results.value);
        if (!IS_ON_DEMAND) {
            return { results };
        }
        const { tags } = this.#labels.read();
        const needsTag = tags.length === 0 && this.#openBatch !== "";
        return { results, tags: needsTag ? [this.#openBatch] : tags, miners: this.#generators.chosen() };
    }

    /** @param {Row[]} rows */
    #estimate(rows) {
        const kind = rows[0]?.picture ? "image_calls" : "text_calls";
        return this.#generators.estimate({
            tasks: rows.length || 1,
            results: this.#settings().results,
            kind,
        });
    }

    #update() {
        const rows = this.#rows() ?? [];
        const hasPictures = this.#pictures.files.length > 0;
        const lines = this.#words.value.split("\n").length;
        if (rows.length === 0) {
            this.#openBatch = "";
            this.#perLine.checked = true;
        }
        this.#words.hidden = hasPictures;
        this.#words.rows = Math.min(Math.max(lines, 2), 8);
        this.#perLineField.hidden = hasPictures || lines === 1;
        this.#labels.name.hidden = rows.length > 1;
        this.#send.textContent = rows.length > 1 ? `Make ${count(rows.length)} objects` : "Make it";
        this.#offerResults();
        const settings = this.#settings();
        const summary = [settings.miners?.join(", "), settings.tags?.join(", "), this.#estimate(rows)];
        this.#summary.textContent = summary.filter(Boolean).join(" · ");
        this.command.set(commandFor(rows[0] ?? EXAMPLE, settings));
    }

    /** Each generator makes one result, so the last option stands for all of them. */
    #offerResults() {
        const possible = this.#generators.allowed().length || RESULTS_MAX;
        for (const option of this.#results.options) {
            const wanted = Number(option.value);
            option.text = counted(Math.min(wanted, possible), "result");
            option.hidden = wanted >= possible && wanted < RESULTS_MAX;
        }
    }

    /** Leaves only these rows in the form. @param {Row[]} rows */
    #keep(rows) {
        if (this.#pictures.files.length > 0) {
            this.#pictures.keepOnly(rows.map((row) => row.picture));
        } else {
            this.#words.value = writeList(rows);
        }
        this.#update();
    }

    async #submit() {
        const rows = this.#rows();
        this.#status.textContent = "";
        if (!rows) {
            throw new Problem(0, "The list has more than two columns. Paste only the names and the prompts.");
        }
        if (!rows[0]) {
            throw new Problem(0, "Describe the object first, or choose a picture.");
        }
        if (rows.length > ROWS_MAX) {
            throw new Problem(0, `A batch may have ${count(ROWS_MAX)} objects. Send this one in parts.`);
        }
        if (!(await askForKey())) {
            return;
        }
        this.#controls.disabled = true;
        try {
            await (rows.length > 1 ? this.#sendMany(rows) : this.#sendOne(rows[0]));
        } finally {
            this.#controls.disabled = false;
            // Disabling has taken the focus.
            if (document.activeElement === document.body) {
                (this.#words.hidden ? this.#send : this.#words).focus({ preventScroll: true });
            }
        }
    }

    /** @param {Row} row */
    async #sendOne(row) {
        const task = await sendRow({ ...row, name: this.#labels.read().name || row.name }, this.#settings());
        this.#labels.clearName();
        this.#keep([]);
        // Generators take minutes, in which people ask for the next object.
        if (IS_ON_DEMAND) {
            this.#status.append(span("only-read", "Added to the library."));
            this.#onSent();
        } else {
            location.hash = `#/tasks/${task.id}`;
        }
    }

    /** @param {Row[]} rows */
    async #sendMany(rows) {
        if (IS_ON_DEMAND) {
            await this.#generators.load({ fresh: true });
        }
        const earlierBatch = this.#openBatch;
        this.#openBatch ||= batchTag();
        const settings = this.#settings();
        if (!(await confirmBatch(rows, settings, this.#estimate(rows)))) {
            this.#openBatch = earlierBatch;
            return;
        }
        // It would name the last row, if that is left and sent alone.
        this.#labels.clearName();
        const sending = new AbortController();
        const stop = button("Stop sending", () => sending.abort());
        this.node.append(stop);
        let accepted = 0;
        const progress = () => `${count(accepted)} of ${count(rows.length)} accepted.`;
        const causes = await sendBatch(rows, settings, sending.signal, (left) => {
            accepted++;
            this.#keep(left);
            this.#status.textContent = progress();
        });
        stop.remove();
        this.#status.textContent =
            progress() + (accepted < rows.length ? " The rest is still in the form." : "");
        this.#attempts.error.textContent = causes.join("\n");
        if (accepted > 0) {
            this.#onSent(settings.tags?.join(", "));
        }
    }
}

/** @type {(row: Row, settings: import("./batch.js").Settings) => string} */
function commandFor(row, settings) {
    const fields = fieldsOf(row, settings);
    const parts = Object.entries(fields).map(
        ([name, value]) => `--form-string ${quoted(`${name}=${value}`)}`,
    );
    const body = row.picture
        ? [`-F ${quoted(`image=@${row.picture.name}`)}`, ...parts]
        : ['-H "content-type: application/json"', `-d ${quoted(JSON.stringify(fields))}`];
    return [`curl ${location.origin}/v1/tasks`, '-H "Authorization: Bearer $SN17_KEY"', ...body].join(
        " \\\n  ",
    );
}
