// Shows a list's plan before anything is paid, and then sends the rows.

import { loadUsage } from "./account.js";
import { Problem } from "./api.js";
import { openDialog } from "./dialog.js";
import { aside, bar, block, button, element, field, fill, link, paragraph } from "./dom.js";
import { ago, count, counted } from "./format.js";
import { describePlan, hasConflict, problemTable } from "./list-plan.js";
import { readList } from "./list-source.js";
import { attempts, loading, wordsOf } from "./parts.js";
import { IMAGE_TYPES } from "./picture-choice.js";

/** @typedef {import("./batch-api.js").Batch} Batch */
/** @typedef {import("./list-source.js").Item} Item */
/** @typedef {import("./list-source.js").List} List */
/** @typedef {{ field: string, from: string, to: string, conflict?: boolean }} Change */
/**
 * @typedef {{
 *     line: number, name: string, message?: string | null, submit?: unknown, changes?: Change[], receipt?: string,
 *     action: "new" | "changed" | "retry" | "reused" | "unchanged" | "superseded" | "deleted" | "invalid"
 * }} PlannedRow
 */
/**
 * @typedef {{
 *     batch: Batch | null, rows: PlannedRow[], unlisted: string[], estimate: import("./batch-api.js").Estimate,
 *     dropped?: { asset: string, name: string }[], kept_receipts?: string[], ignore_defaults?: string[], limit?: unknown,
 *     may_correct?: Batch
 * }} Plan
 */
/**
 * @typedef {{
 *     name: string, list: List, batch?: string, isNew: boolean, remakesDeleted: boolean, overwrites: boolean,
 *     isDryRun: boolean
 * }} Choice
 */
/**
 * @typedef {object} Sender
 * @property {boolean} keepsBatches
 * @property {(signal: AbortSignal) => Promise<Batch[]>} [recentBatches] the batches that a list can be added to
 * @property {(items: Item[], choice: Choice, signal: AbortSignal) => Promise<Plan>} plan
 * @property {(plan: Plan, list: List, report: (accepted: number) => void, signal: AbortSignal,
 *     waitView: import("./full-queue.js").WaitView) => Promise<import("./list-source.js").RowProblem[]>} send
 * @property {(plan: Plan) => string} destination the view that shows the list's objects
 */
/** `destination` is empty if nothing was sent. @typedef {{ isComplete: boolean, destination: string }} Outcome */

/** @type {Plan} */
const EMPTY_PLAN = {
    batch: null,
    rows: [],
    unlisted: [],
    estimate: { tasks: 0, at_most: { calls: 0, usd: null }, secs: null, summary: "", warnings: [] },
};

/**
 * Resolves when the dialog is closed.
 * @type {(source: import("./list-source.js").Source, sender: Sender) => Promise<Outcome>}
 */
export function reviewList(source, sender) {
    return new ListDialog(source, sender).outcome;
}

class ListDialog {
    #source;
    #sender;
    #dialog;
    /** Ends the reading, planning or sending that is under way. */
    #step = new AbortController();
    /** @type {List | undefined} */
    #list;
    /** @type {Plan | undefined} */
    #plan;
    /** @type {Batch | null} The batch that the server has found for the list. */
    #found = null;
    /** @type {Batch[] | undefined} A list of corrections has no row in common with its batch, so the user selects the batch. */
    #recent;
    /** @type {Outcome} */
    #outcome = { isComplete: false, destination: "" };
    #isSending = false;
    #sheet = element("select", { onchange: () => this.#chooseSheet() });
    #target = element("select", { onchange: () => this.#load() });
    #name = element("input", { dir: "auto", maxlength: 200 });
    #remake = element("input", { type: "checkbox", onchange: () => this.#load() });
    #overwrite = element("input", { type: "checkbox", onchange: () => this.#load() });
    #fields = {
        sheet: field("Sheet", this.#sheet),
        target: field("Batch", this.#target),
        name: field("Name of the new batch", this.#name),
        remake: field("Generate the deleted rows again", this.#remake),
        overwrite: field("Replace newer values with those of this list", this.#overwrite),
        images: block("row", this.#imagePicker("Add images"), this.#imagePicker("Add a folder", true)),
    };
    #controls = element("fieldset", { class: "plan-controls" }, Object.values(this.#fields));
    #about = block("stack");
    #content = block("stack");
    #progress = element("div", { class: "stack", role: "status" });
    #wait = block("stack");
    #problems = block("stack");
    #attempts = attempts();
    #back = button("Back", () => (this.#isSending ? this.#step.abort() : this.#dialog.close()));
    #submit = button(
        "",
        this.#attempts.attempt(() => this.#send()),
        "main",
    );

    /**
     * @param {import("./list-source.js").Source} source
     * @param {Sender} sender
     */
    constructor(source, sender) {
        this.#source = source;
        this.#sender = sender;
        this.#showControls();
        const title = source.content instanceof File ? `Review ${source.content.name}` : "Review the list";
        const status = block("stack", this.#progress, this.#wait, this.#attempts.error, this.#problems);
        const actions = block("row end dialog-foot", this.#back, this.#submit);
        this.#dialog = openDialog(title, this.#controls, this.#about, status, this.#content, actions);
        this.#dialog.classList.add("wide");
        const closed = new AbortController();
        const { signal } = closed;
        addEventListener("beforeunload", (event) => this.#isSending && event.preventDefault(), { signal });
        /** @type {Promise<Outcome>} */
        this.outcome = new Promise((resolve) => {
            this.#dialog.addEventListener("close", () => {
                closed.abort();
                this.#step.abort();
                resolve(this.#outcome);
            });
        });
        void this.#load();
    }

    /** @type {(label: string, isFolder?: boolean) => HTMLElement} */
    #imagePicker(label, isFolder = false) {
        const input = element("input", {
            type: "file",
            hidden: true,
            multiple: true,
            accept: IMAGE_TYPES.join(),
            webkitdirectory: isFolder,
        });
        input.onchange = () => {
            const added = [...(input.files ?? [])].filter((file) => IMAGE_TYPES.includes(file.type));
            const kept = this.#source.images.filter((old) => !added.some((file) => file.name === old.name));
            this.#source = { ...this.#source, images: [...kept, ...added] };
            this.#list = undefined;
            input.value = "";
            void this.#load();
        };
        return block(
            "",
            input,
            button(label, () => input.click()),
        );
    }

    #chooseSheet() {
        this.#list = undefined;
        this.#found = null;
        this.#target.value = "found";
        void this.#load();
    }

    #beginStep() {
        this.#step.abort();
        this.#step = new AbortController();
        return this.#step.signal;
    }

    /** @type {(list: List, isDryRun: boolean, signal: AbortSignal) => Promise<Plan>} */
    async #requestPlan(list, isDryRun, signal) {
        const isNew = this.#found !== null && this.#target.value === "new";
        const selected = this.#recent?.find(({ id }) => id === this.#target.value) ?? this.#found;
        const choice = {
            name: this.#name.value.trim() || list.name,
            list,
            batch: isNew ? undefined : selected?.id,
            isNew,
            remakesDeleted: this.#remake.checked,
            overwrites: this.#overwrite.checked,
            isDryRun,
        };
        const plan = list.items.length > 0 ? await this.#sender.plan(list.items, choice, signal) : EMPTY_PLAN;
        signal.throwIfAborted();
        // From now on the list continues this batch, so that a second attempt does not start another batch.
        if (plan.batch || this.#found === null) {
            this.#found = plan.batch;
            fill(this.#target, targetOptions(plan.batch, this.#recent ?? []));
        }
        return plan;
    }

    async #load() {
        const signal = this.#beginStep();
        this.#plan = undefined;
        this.#submit.ariaDisabled = "true";
        this.#attempts.error.textContent = "";
        fill(this.#content, loading());
        try {
            const list = this.#list ?? (await readList(this.#source, this.#sheet.value, signal));
            this.#list = list;
            this.#recent ??= await this.#sender.recentBatches?.(signal);
            await this.#show(list, await this.#requestPlan(list, true, signal), signal);
        } catch (error) {
            if (!signal.aborted) {
                this.#showControls();
                this.#attempts.error.textContent = wordsOf(error);
                fill(
                    this.#content,
                    button("Try again", () => this.#load()),
                );
            }
        }
    }

    /** @type {(list: List, plan: Plan, signal: AbortSignal) => Promise<void>} */
    async #show(list, plan, signal) {
        const { limits } = await loadUsage({ fresh: true });
        signal.throwIfAborted();
        const quota = Math.min(...limits.map(({ limit, used }) => Math.max((limit ?? Infinity) - used, 0)));
        this.#plan = plan;
        this.#showControls();
        fill(this.#about, this.#describeTarget(plan));
        fill(this.#content, describePlan(list, plan, quota));
    }

    #showControls() {
        const [list, plan, fields] = [this.#list, this.#plan, this.#fields];
        if (list && this.#sheet.length === 0) {
            fill(
                this.#sheet,
                list.sheets.map((name) => new Option(name, name, false, name === list.sheet)),
            );
        }
        this.#name.placeholder = list?.name || "List, with today's date";
        fields.sheet.hidden = this.#sheet.length < 2;
        fields.target.hidden = this.#target.length < 2;
        fields.name.hidden = !this.#sender.keepsBatches || plan?.batch !== null;
        fields.remake.hidden = !this.#remake.checked && !plan?.rows.some((row) => row.action === "deleted");
        fields.overwrite.hidden = !this.#overwrite.checked && !plan?.rows.some(hasConflict);
        fields.images.hidden = !list?.lacksImages;
        this.#submit.ariaDisabled = "false";
        this.#submit.textContent = plan ? submitLabel(plan) : "";
        this.#submit.hidden = this.#submit.textContent === "";
    }

    /** @param {Plan} plan */
    #describeTarget({ batch, may_correct }) {
        if (!this.#sender.keepsBatches) {
            return aside(
                "This network stores no batches. If you send this list again later, every row is generated again.",
            );
        }
        if (may_correct) {
            return aside(
                `This list starts a new batch. If it corrects “${may_correct.name}” by ${may_correct.created_by}, select that batch.`,
            );
        }
        const origin = batch && [`${batch.created_by} started this batch `, ago(batch.created_at), ". "];
        return origin && aside(origin, "Only new, changed and failed rows are generated.");
    }

    async #send() {
        const [list, shown] = [this.#list, this.#plan];
        if (!list || !shown) {
            return;
        }
        const signal = this.#beginStep();
        this.#setSending(true);
        fill(this.#problems);
        try {
            const plan = await this.#requestPlan(list, false, signal);
            if (costsMore(plan, shown) || changesMore(plan, shown)) {
                await this.#show(list, plan, signal);
                throw new Problem(
                    0,
                    "The batch has changed meanwhile, and the list now needs more. Check the new plan.",
                );
            }
            await this.#sendRows(list, plan, signal);
        } finally {
            this.#setSending(false);
        }
    }

    /** @type {(list: List, plan: Plan, signal: AbortSignal) => Promise<void>} */
    async #sendRows(list, plan, signal) {
        const total = plan.rows.filter((row) => row.submit).length;
        const destination = this.#sender.destination(plan);
        let accepted = 0;
        const report = (/** @type {number} */ more) => {
            accepted += more;
            fill(
                this.#progress,
                bar(accepted / total),
                paragraph(`${count(accepted)} of ${count(total)} accepted.`),
            );
        };
        report(0);
        this.#outcome.destination = destination;
        /** @type {import("./full-queue.js").WaitView} */
        const waitView = {
            signal,
            show: (...parts) => fill(this.#wait, parts),
            close: () => fill(this.#wait),
        };
        try {
            fill(this.#problems, problemTable(await this.#sender.send(plan, list, report, signal, waitView)));
        } finally {
            if (accepted < total && this.#dialog.open) {
                await this.#offerRest(destination);
            }
        }
        if (accepted === total) {
            const isValid = list.problems.length === 0 && plan.rows.every((row) => row.action !== "invalid");
            // Pasted rows are corrected in the form, but a corrected file must be chosen again.
            const isReplaceable = this.#source.content instanceof File && this.#sender.keepsBatches;
            this.#outcome.isComplete = isValid || isReplaceable;
            this.#dialog.close();
        }
    }

    /** @param {string} destination */
    async #offerRest(destination) {
        const objects = link(destination, "See the accepted rows");
        this.#progress.append(aside("You can send the rest without paying twice. ", objects));
        await this.#load();
    }

    /** @param {boolean} isSending */
    #setSending(isSending) {
        this.#isSending = isSending;
        this.#controls.disabled = isSending;
        this.#submit.ariaDisabled = String(isSending);
        this.#back.textContent = isSending ? "Stop sending" : "Back";
    }
}

/** @type {(found: Batch | null, recent: Batch[]) => HTMLOptionElement[]} */
function targetOptions(found, recent) {
    const options = found ? [new Option(`Continue “${found.name}”`, "found")] : [];
    options.push(new Option("Start a new batch", "new"));
    for (const { id, name, assets, created_by } of recent) {
        if (id !== found?.id) {
            options.push(new Option(`Add to “${name}” (${counted(assets, "object")}, by ${created_by})`, id));
        }
    }
    return options;
}

/** Empty if there is nothing to do. @param {Plan} plan */
function submitLabel({ estimate, rows, batch, dropped = [] }) {
    if (estimate.tasks > 0) {
        return `Generate ${counted(estimate.tasks, "object")}`;
    }
    if (dropped.length > 0 || rows.some((row) => row.submit)) {
        return batch ? "Update the batch" : "Create the batch";
    }
    return batch ? "Open the batch" : "";
}

/** @type {(plan: Plan, shown: Plan) => boolean} */
function costsMore({ estimate }, { estimate: shown }) {
    return (
        estimate.tasks > shown.tasks ||
        estimate.at_most.calls > shown.at_most.calls ||
        (estimate.at_most.usd ?? 0) > (shown.at_most.usd ?? 0)
    );
}

/** @type {(plan: Plan, shown: Plan) => boolean} */
function changesMore(plan, shown) {
    const seen = new Set(editsOf(shown));
    return editsOf(plan).some((edit) => !seen.has(edit));
}

/** A text for each change that a plan makes to an existing asset. @param {Plan} plan */
function editsOf({ rows, dropped = [] }) {
    const edits = rows.flatMap(({ line, changes = [] }) =>
        changes.filter((change) => !change.conflict).map((change) => JSON.stringify([line, change])),
    );
    return [...edits, ...dropped.map(({ asset }) => asset)];
}
