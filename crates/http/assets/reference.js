// Shows the network's own description of its API (OpenAPI 3.1) for reading, with a command for each call.

import { json } from "./api.js";
import { aside, block, element, fill, heading, link, paragraph, section, span } from "./dom.js";
import { loading, quoted } from "./parts.js";

/** @typedef {any} Schema a part of the description */
/** @typedef {{ method: string, path: string, details: Schema }} Operation */

const METHODS = ["get", "post", "put", "patch", "delete", "head", "options", "trace"];
/** Members of members are shown down to here, since a description may refer to itself. */
const DEPTH_MAX = 5;

/** @type {Schema} */
let description = {};

/** @type {import("./app.js").View} */
export async function show(place, signal) {
    const title = heading("API");
    fill(place, title, loading());
    description = await json("/openapi.json", { signal });
    /** @type {Operation[]} */
    const operations = Object.entries(description.paths).flatMap(([path, item]) =>
        METHODS.filter((method) => item[method]).map((method) => ({ method, path, details: item[method] })),
    );
    const groups = description.tags.map((/** @type {Schema} */ tag) => {
        const title = tag.name.charAt(0).toUpperCase() + tag.name.slice(1);
        const own = operations.filter(({ details }) => details.tags.includes(tag.name));
        return section(title, prose(tag.description), own.map(operation));
    });
    const hint = aside(
        "The commands take your API key from $SN17_KEY. For programs: ",
        link("/openapi.json", "openapi.json"),
    );
    fill(place, title, prose(description.info.description), hint, groups);
}

/** @param {Operation} operation */
function operation({ method, path, details }) {
    const body = block("stack");
    // Most calls are never opened, so each is written when it is.
    const ontoggle = () => {
        const parameters = (details.parameters ?? []).map(parameter);
        const answers = Object.entries(details.responses).map(answer);
        fill(
            body,
            prose(details.description),
            code(commandFor(method, path, details), "Command"),
            parameters.length > 0 && part("Parameters", element("ul", { class: "members" }, parameters)),
            details.requestBody && part("Body", ...contents(details.requestBody)),
            part("Answers", ...answers),
        );
    };
    const name = span("method", method.toUpperCase());
    const summary = element("summary", {}, name, element("code", {}, path), span("soft", details.summary));
    return element("details", { class: "operation", ontoggle }, summary, body);
}

/** What a call answers. Errors all have the same form, so a line is enough for them. @param {[string, Schema]} answer */
function answer([status, { description, content }]) {
    const words = [element("strong", {}, status), ` ${description}`];
    return status < "300" && content
        ? element("details", {}, element("summary", {}, ...words), ...contents({ content }))
        : paragraph(...words);
}

/** What a body consists of, for each of its media types. @param {Schema} body */
function contents({ content }) {
    return Object.entries(content).map(([type, { schema, example }]) => {
        const shown = example && code(JSON.stringify(example, null, 2), "Example");
        return element("div", {}, aside(type), members(schema, 0), shown);
    });
}

/** @param {Schema} parameter */
function parameter({ name, required, description, schema, in: where }) {
    const more = `, in the ${where}${required ? ", required" : ""}`;
    return member(name, { ...resolve(schema), description }, more, DEPTH_MAX);
}

/**
 * The members of an object, or of the objects in a list.
 * @param {Schema} schema
 * @param {number} depth
 * @returns {HTMLElement | null}
 */
function members(schema, depth) {
    const found = resolve(schema);
    const inner = found?.items ? resolve(found.items) : found;
    const object = [inner, ...(inner?.oneOf ?? []).map(resolve)].find((one) => one?.properties);
    if (!object || depth >= DEPTH_MAX) {
        return null;
    }
    const rows = Object.entries(object.properties).map(([name, value]) =>
        member(name, value, object.required?.includes(name) ? ", required" : "", depth + 1),
    );
    return element("ul", { class: "members" }, rows);
}

/** @type {(name: string, schema: Schema, more: string, depth: number) => HTMLElement} */
function member(name, schema, more, depth) {
    const kind = span("soft", ` ${typeOf(schema)}${more}`);
    const words = prose(schema.description ?? resolve(schema)?.description);
    return element("li", {}, element("code", {}, name), kind, words, members(schema, depth));
}

/** The type of a value in words. @type {(schema: Schema) => string} */
function typeOf(schema) {
    const found = resolve(schema) ?? {};
    const values = found.enum?.map((/** @type {unknown} */ value) => JSON.stringify(value));
    const choice = values ?? found.oneOf?.map(typeOf);
    const name = found.items ? `list of ${typeOf(found.items)}` : [found.type ?? "any"].flat().join(" or ");
    return choice?.join(" or ") ?? name;
}

/** Follows a reference to another part of the description. @type {(schema: Schema) => Schema} */
function resolve(schema) {
    let found = schema;
    if (schema?.$ref) {
        found = description;
        for (const name of schema.$ref.slice(2).split("/")) {
            found = found?.[name];
        }
    }
    return found;
}

/** @type {(method: string, path: string, details: Schema) => string} */
function commandFor(method, path, { security, requestBody }) {
    const address = location.origin + path.replace(/\{(\w+)\}/g, (_, name) => name.toUpperCase());
    const lines = [`curl ${method === "get" ? "" : `-X ${method.toUpperCase()} `}${address}`];
    // A call without a security of its own needs the key.
    if (!security) {
        lines.push('-H "Authorization: Bearer $SN17_KEY"');
    }
    const example = requestBody?.content["application/json"]?.example;
    if (example) {
        lines.push('-H "content-type: application/json"', `-d ${quoted(JSON.stringify(example))}`);
    }
    return lines.join(" \\\n  ");
}

/** Paragraphs of a description. Only code in backquotes is marked as such. @param {string | undefined} text */
function prose(text) {
    const paragraphs = text?.split("\n\n").map((words) => {
        const parts = words.split("`");
        return paragraph(parts.map((part, index) => (index % 2 ? element("code", {}, part) : part)));
    });
    return paragraphs && element("div", {}, paragraphs);
}

/** @type {(title: string, ...parts: HTMLElement[]) => HTMLElement} */
const part = (title, ...parts) => element("div", {}, element("h3", {}, title), ...parts);

/** @type {(text: string, title: string) => HTMLElement} */
const code = (text, title) => element("pre", { tabindex: 0, "aria-label": title }, element("code", {}, text));
