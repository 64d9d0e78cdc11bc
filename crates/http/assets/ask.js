// The form that requests objects: from a prompt, a list, images, or several views of one object.

import { askForKey } from "./access.js";
import { hasLibrary } from "./account.js";
import { Problem } from "./api.js";
import { confirm } from "./dialog.js";
import { block, element, field, paragraph, span, toggleFor } from "./dom.js";
import { isImageName } from "./file-name.js";
import { count, counted } from "./format.js";
import { describeCost, GeneratorChoice } from "./generator-choice.js";
import { stored } from "./key.js";
import { labelFields } from "./labels.js";
import { nameOf } from "./list-source.js";
import { SentRows, TaskSender } from "./list-tasks.js";
import { IS_ON_DEMAND, RESULTS_MAX } from "./network.js";
import { OptionFields } from "./option-fields.js";
import { attempts, commandBox, quoted } from "./parts.js";
import { PictureChoice } from "./picture-choice.js";
import { createTask, fieldsOf, formValue } from "./send.js";
import { ViewChoice } from "./view-choice.js";

/** @typedef {import("./send.js").Input} Input */
/** @typedef {import("./send.js").Settings} Settings */

const HINT = "Describe an object, paste a list, or drop a spreadsheet or images";
const EXAMPLE = { prompt: "a red wooden robot" };

/** A reload must not return to a more expensive setting. */
const rememberedResults = stored("localStorage", "sn17-results");

export class AskForm {
    command = commandBox("Ask from a shell");
    #words = element("textarea", { id: "prompt", rows: 2, dir: "auto", placeholder: HINT });
    #perLine = element("input", { type: "checkbox", checked: true });
    #perLineField = field("One object for each line", this.#perLine);
    #results = element("select", { "aria-label": "Number of results" });
    #labels = labelFields({});
    #generators = new GeneratorChoice();
    #options = new OptionFields();
    #summary = span("soft summary");
    #send = element("button", { class: "main" });
    #controls = element("fieldset");
    #status = element("p", { role: "status" });
    #attempts = attempts();
    #files = new PictureChoice((objections, isListNew) => this.#takeFiles(objections, isListNew));
    #views = new ViewChoice((objections) => this.#takeFiles(objections, false));
    #viewsToggle = toggleFor("Views", this.#views.node);
    #sentRows = new SentRows();
    /** @type {(destination: string) => void} */
    #onSent = () => {};

    constructor() {
        for (let wanted = 1; wanted <= RESULTS_MAX; wanted++) {
            this.#results.append(element("option", { value: wanted }));
        }
        this.#results.value = String(Math.min(Number(rememberedResults.get()) || RESULTS_MAX, RESULTS_MAX));
        this.#results.onchange = () => rememberedResults.set(this.#results.value);
        const { name, tags } = this.#labels;
        const options = block("options", this.#generators.node, this.#options.node, name, tags);
        const toggle = toggleFor("Options", options);
        toggle.addEventListener("click", () => this.#loadGenerators());
        this.#viewsToggle.addEventListener("click", () => this.#update());
        const choices = [...this.#files.pickers, this.#viewsToggle, this.#results, IS_ON_DEMAND && toggle];
        this.#controls.append(
            element("label", { for: "prompt" }, "What should it be?"),
            this.#words,
            this.#files.node,
            this.#views.node,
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
        // Without batches, only this form knows which rows of a list are sent.
        addEventListener(
            "beforeunload",
            (event) => this.#sentRows.identities.size > 0 && event.preventDefault(),
        );
        this.#update();
    }

    /**
     * @param {AbortSignal} signal ends the view that shows the form
     * @param {(destination: string) => void} onSent gets the address of the view that shows the new tasks
     */
    attach(signal, onSent) {
        this.#onSent = (destination) => signal.aborted || onSent(destination);
        this.#files.listen(signal);
        this.#loadGenerators();
    }

    /** @param {string} prompt */
    write(prompt) {
        this.#files.clear();
        this.#views.clear();
        this.#words.value = prompt;
        this.#update();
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

    /** @type {(objections: string[], isListNew: boolean) => void} */
    #takeFiles(objections, isListNew) {
        this.#update();
        // A review costs nothing.
        if (isListNew && objections.length === 0) {
            this.node.requestSubmit();
        }
        this.#attempts.error.textContent = objections.join("\n");
    }

    /** Views count only while their panel is open. */
    get #hasViews() {
        return !this.#views.node.hidden && !this.#views.isEmpty && !this.#files.list;
    }

    /** Undefined if the form holds a single task. @returns {import("./list-source.js").Source | undefined} */
    #listSource() {
        const { list, images } = this.#files;
        if (list || (images.length > 1 && !this.#hasViews)) {
            return { content: list, images };
        }
        const text = this.#words.value;
        const isList =
            images.length === 0 && !this.#hasViews && this.#perLine.checked && /[\t\n]/.test(text.trim());
        return isList ? { content: new Blob([text]), images } : undefined;
    }

    /** @returns {Input | undefined} */
    #input() {
        if (this.#hasViews) {
            const { files } = this.#views;
            return { files, name: files.front && nameOf(files.front) };
        }
        const [image] = this.#files.images;
        const prompt = this.#words.value.replace(/\s+/g, " ").trim();
        return image ? { files: { image }, name: nameOf(image) } : prompt ? { prompt } : undefined;
    }

    /** @returns {Settings} */
    #settings() {
        const results = Number(this.#results.value);
        if (!IS_ON_DEMAND) {
            return { results };
        }
        const { tags } = this.#labels.read();
        return { results, tags, miners: this.#generators.chosen(), options: this.#options.read() };
    }

    /** @type {(texts: number, images: number) => string} */
    #describeCost(texts, images) {
        return describeCost(this.#generators.allowed(), {
            texts,
            images,
            results: Number(this.#results.value),
        });
    }

    #update() {
        const allowed = this.#generators.allowed();
        this.#options.show(allowed);
        this.#viewsToggle.hidden = !this.#views.describe(allowed) && this.#views.node.hidden;
        const list = this.#listSource();
        const input = this.#input();
        const hasFiles = this.#files.list !== undefined || input?.files !== undefined;
        const lines = this.#words.value.split("\n").length;
        if (!list && !input) {
            this.#sentRows.clear();
            this.#perLine.checked = true;
        }
        this.#words.hidden = hasFiles;
        this.#words.rows = Math.min(Math.max(lines, 2), 8);
        this.#files.node.hidden = this.#hasViews;
        this.#perLineField.hidden = hasFiles || lines === 1;
        this.#labels.name.hidden = list !== undefined;
        const many = list?.content ? "Review the list" : `Review ${count(list?.images.length ?? 0)} images`;
        this.#send.textContent = list ? many : "Make it";
        this.#offerResults();
        const settings = this.#settings();
        const options = Object.entries(settings.options ?? {}).map(([name, value]) => `${name}: ${value}`);
        const cost = !list && (input?.files ? this.#describeCost(0, 1) : this.#describeCost(1, 0));
        const summary = [settings.miners?.join(", "), ...options, settings.tags?.join(", "), cost];
        this.#summary.textContent = summary.filter(Boolean).join(" · ");
        this.command.set(commandFor((!list?.content && input) || EXAMPLE, settings));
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

    /** Empties the part of the form that was sent. */
    #clearInput() {
        if (this.#hasViews) {
            this.#views.clear();
        } else if (this.#words.hidden) {
            this.#files.clear();
        } else {
            this.#words.value = "";
        }
        this.#sentRows.clear();
        this.#update();
    }

    async #submit() {
        const [list, input] = [this.#listSource(), this.#input()];
        this.#status.textContent = "";
        if (!list && !input) {
            throw new Problem(0, "Describe the object first, or choose an image.");
        }
        if (!list && input?.prompt && isImageName(input.prompt) && !(await confirmImageName(input.prompt))) {
            return;
        }
        if (!(await askForKey())) {
            return;
        }
        this.#controls.disabled = true;
        try {
            await (list ? this.#sendList(list) : this.#sendOne(input ?? {}));
        } finally {
            this.#controls.disabled = false;
            // Disabling has taken the focus.
            if (document.activeElement === document.body) {
                (this.#words.hidden ? this.#send : this.#words).focus({ preventScroll: true });
            }
        }
    }

    /** @param {Input} input */
    async #sendOne(input) {
        const task = await createTask(
            { ...input, name: this.#labels.read().name || input.name },
            this.#settings(),
        );
        this.#labels.clearName();
        this.#clearInput();
        // Generators take minutes, in which people ask for the next object.
        if (IS_ON_DEMAND) {
            this.#status.append(span("only-read", "Added to the library."));
            this.#onSent("#/");
        } else {
            location.hash = `#/tasks/${task.id}`;
        }
    }

    /** @param {import("./list-source.js").Source} source */
    async #sendList(source) {
        const [{ reviewList }, sender] = await Promise.all([import("./list-dialog.js"), this.#listSender()]);
        const { isComplete, destination } = await reviewList(source, sender);
        if (isComplete) {
            this.#clearInput();
        }
        if (destination) {
            this.#onSent(destination);
        }
    }

    async #listSender() {
        if (await hasLibrary()) {
            const { BatchSender } = await import("./list-batch.js");
            return new BatchSender(this.#settings());
        }
        if (IS_ON_DEMAND) {
            await this.#generators.load({ fresh: true });
        }
        return new TaskSender(this.#settings(), this.#sentRows, (items) => this.#describeListCost(items));
    }

    /** @param {import("./list-source.js").Item[]} items */
    #describeListCost(items) {
        const images = items.filter(({ row, file }) => file || row.image).length;
        const hasOwnGenerators = items.some(({ row }) => row.generators?.length);
        const caveat = hasOwnGenerators ? " Rows that name their own generators may cost more." : "";
        return this.#describeCost(items.length - images, images) + caveat;
    }
}

/** A browser cannot open a file by its path, so the generators would be paid for the path as a text. @param {string} text */
function confirmImageName(text) {
    return confirm(
        { title: "Generate from this text?", yes: "Use the text", no: "Back", kind: "main" },
        paragraph(`“${text}” looks like the name of an image. Only this text would be sent, not the image.`),
        paragraph("To use the image, go back and choose its file, or drop the file on this page."),
    );
}

/** @type {(input: Input, settings: Settings) => string} */
function commandFor(input, settings) {
    const fields = fieldsOf(input, settings);
    const files = Object.entries(input.files ?? {}).map(
        ([name, file]) => `-F ${quoted(`${name}=@${file.name}`)}`,
    );
    const parts = Object.entries(fields).map(
        ([name, value]) => `--form-string ${quoted(`${name}=${formValue(value)}`)}`,
    );
    const body =
        files.length > 0
            ? [...files, ...parts]
            : ['-H "content-type: application/json"', `-d ${quoted(JSON.stringify(fields))}`];
    return [`curl ${location.origin}/v1/tasks`, '-H "Authorization: Bearer $SN17_KEY"', ...body].join(
        " \\\n  ",
    );
}
