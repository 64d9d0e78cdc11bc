// The form fields for the options that generators declare.

import { element, field, fill, span } from "./dom.js";

/** @typedef {import("./account.js").GeneratorOption} Declaration */
/** @typedef {{ node: HTMLElement, control: HTMLInputElement | HTMLSelectElement, type: string }} OptionField */

export class OptionFields {
    /** @type {Map<string, OptionField>} Fields keep their values while other generators are chosen. */
    #known = new Map();
    /** @type {[string, OptionField][]} */
    #shown = [];
    node = element("fieldset", { class: "generator-options", hidden: true });

    /** @param {import("./account.js").Generator[]} generators */
    show(generators) {
        /** @type {Map<string, { declaration: Declaration, owners: string[] }>} */
        const options = new Map();
        for (const generator of generators) {
            for (const [name, declaration] of Object.entries(generator.options ?? {})) {
                const known = options.get(name);
                options.set(name, {
                    declaration: known ? merged(known.declaration, declaration) : declaration,
                    owners: [...(known?.owners ?? []), generator.name],
                });
            }
        }
        const before = new Map(this.#shown);
        this.#shown = [...options].map(([name, { declaration, owners }]) => {
            const identity = JSON.stringify([name, declaration, owners]);
            const made = this.#known.get(identity) ?? optionField(name, declaration, owners);
            if (before.has(name) && before.get(name) !== made) {
                made.control.value = before.get(name)?.control.value ?? "";
            }
            this.#known.set(identity, made);
            return [name, made];
        });
        const nodes = this.#shown.map(([, made]) => made.node);
        if (nodes.length !== before.size || nodes.some((node) => node.parentNode !== this.node)) {
            const hint = span("soft", " A task goes only to generators that have its options.");
            fill(this.node, element("legend", {}, "Generator options", hint), nodes);
        }
        this.node.hidden = nodes.length === 0;
    }

    /** The options that are set. @returns {import("./send.js").Options} */
    read() {
        const set = this.#shown.filter(([, { control }]) => control.value !== "");
        return Object.fromEntries(set.map(([name, made]) => [name, typedValue(made)]));
    }
}

/** The server checks a value against each generator's own limits. @type {(one: Declaration, other: Declaration) => Declaration} */
function merged(one, other) {
    const choices = one.choices && other.choices && [...new Set([...one.choices, ...other.choices])];
    return { type: one.type, description: one.description, choices };
}

/** @type {(name: string, declaration: Declaration, owners: string[]) => OptionField} */
function optionField(name, { type, description, minimum, maximum, choices }, owners) {
    const values = type === "boolean" ? [true, false] : choices;
    const control = values
        ? element("select", {}, new Option("Default", ""), values.map(choiceOf))
        : element("input", {
              // The server reports a wrong number. The browser could not show its own message in a closed panel.
              inputmode: type === "string" ? "text" : "decimal",
              placeholder:
                  minimum !== undefined && maximum !== undefined ? `${minimum} to ${maximum}` : "Default",
          });
    const help = [description, `(${owners.join(", ")})`].filter(Boolean).join(" ");
    return { node: element("div", {}, field(name, control), span("soft", help)), control, type };
}

/** @param {string | number | boolean} value */
function choiceOf(value) {
    return new Option(typeof value === "boolean" ? (value ? "Yes" : "No") : String(value), String(value));
}

/** @param {OptionField} field */
function typedValue({ control: { value }, type }) {
    if (type === "boolean") {
        return value === "true";
    }
    return type === "string" || !Number.isFinite(Number(value)) ? value : Number(value);
}
