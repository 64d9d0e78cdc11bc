// A task's name and tags.

import { json } from "./api.js";
import { openDialog } from "./dialog.js";
import { block, element, field } from "./dom.js";
import { attempts } from "./parts.js";

/** @typedef {import("./api.js").Task} Task */

/** @param {Task} task */
export const titleOf = (task) => task.name ?? task.prompt ?? "From a picture";

/** Each leads to the objects that have it. @param {Task} task */
export function tagLinks({ tags = [] }) {
    return tags.map((tag) =>
        element("a", { class: "label tag", href: `#/?${new URLSearchParams({ tag })}` }, tag),
    );
}

/** @param {Pick<Task, "name" | "tags">} labels what they hold at first */
export function labelFields(labels) {
    const name = element("input", { value: labels.name, dir: "auto", placeholder: "Also names its files" });
    const tags = element("input", { value: labels.tags?.join(", "), placeholder: "Separated by commas" });
    return {
        name: field("Name", name),
        tags: field("Tags", tags),
        read: () => ({
            name: name.value.trim(),
            tags: tags.value
                .trim()
                .split(/\s*,\s*/)
                .filter(Boolean),
        }),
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
        // Only what was changed here, since a colleague may have changed the other.
        const body = {
            name: name === (task.name ?? "") ? undefined : name,
            tags: tags.join() === (task.tags ?? []).join() ? undefined : tags,
        };
        update(await json(task.url, { method: "PATCH", body }));
        dialog.close();
    });
    const save = block("row end", element("button", { class: "main" }, "Save"));
    const form = element("form", { class: "stack", onsubmit }, fields.name, fields.tags, error, save);
    const dialog = openDialog("Name and tags", form);
}
