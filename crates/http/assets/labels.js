// A task's name and tags.

import { openDialog } from "./dialog.js";
import { block, element, field } from "./dom.js";
import { attempts } from "./parts.js";
import { relabelTask } from "./task-changes.js";

/** @typedef {import("./api.js").Task} Task */

/** @param {Task} task */
export const titleOf = (task) => task.name ?? task.prompt ?? "From an image";

/** Each leads to the objects that have it. @param {Task} task */
export function tagLinks({ tags = [] }) {
    return tags.map((tag) =>
        element("a", { class: "label tag", href: `#/?${new URLSearchParams({ tag })}` }, tag),
    );
}

/** @param {string} text */
export function splitTags(text) {
    return text
        .trim()
        .split(/\s*,\s*/)
        .filter(Boolean);
}

/** @param {Pick<Task, "name" | "tags">} labels what they hold at first */
export function labelFields(labels) {
    const name = element("input", { value: labels.name, dir: "auto", placeholder: "Also names its files" });
    const tags = element("input", { value: labels.tags?.join(", "), placeholder: "Separated by commas" });
    return {
        name: field("Name", name),
        tags: field("Tags", tags),
        read: () => ({ name: name.value.trim(), tags: splitTags(tags.value) }),
        clearName() {
            name.value = "";
        },
    };
}

/** @type {(task: Task, update: (task: Task) => void) => void} */
export function editLabels(task, update) {
    const fields = labelFields(task);
    const { error, attempt } = attempts();
    const onsubmit = attempt(async () => {
        const { name, tags } = fields.read();
        // Only what was changed here, since a colleague may have changed the rest.
        const before = task.tags ?? [];
        const body = {
            name: name === (task.name ?? "") ? undefined : name,
            add_tags: tags.filter((tag) => !before.includes(tag)),
            remove_tags: before.filter((tag) => !tags.includes(tag)),
        };
        update(await relabelTask(task.id, body));
        dialog.close();
    });
    const save = block("row end", element("button", { class: "main" }, "Save"));
    const form = element("form", { class: "stack", onsubmit }, fields.name, fields.tags, error, save);
    const dialog = openDialog("Name and tags", form);
}

/**
 * The seed of a generator's result. Undefined if the generator did not use the seed.
 * @param {import("./api.js").Task} task
 * @param {string | undefined} hotkey
 */
export function usedSeed({ seeds, seed, warnings = [] }, hotkey) {
    const isUnused = warnings.some(
        (warning) => warning.hotkey === hotkey && warning.code.startsWith("seed_"),
    );
    return seeds?.[hotkey ?? ""] ?? (isUnused ? undefined : (seed ?? undefined));
}
