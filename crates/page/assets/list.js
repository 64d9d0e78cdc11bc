// Reads a pasted list: a prompt on each line, or the two columns that a spreadsheet copies.

/** What one task is made from. @typedef {{ name: string, prompt: string, picture?: File }} Row */

/** A cell and what ends it. Spreadsheets quote a cell that has a tab or a line break. */
const CELL = /(?:"((?:[^"]|"")*)"|([^\t\n]*))(\t|\n|$)/g;
const PROMPT_HEADING = /^(prompt|description|text)s?$/i;

/**
 * @param {string} text
 * @returns {Row[] | null} null if it has more than two columns
 */
export function readList(text) {
    const all = readCells(text);
    // The headings are in the first line, or below a title.
    const headings = all.findIndex((cells, index) => {
        const isBelowTitle = index === 1 && filled(all[0]) === 1 && filled(cells) > 1;
        return (index === 0 || isBelowTitle) && cells.some((cell) => PROMPT_HEADING.test(cell));
    });
    const lines = all.length > 1 ? all.slice(headings + 1) : all;

    /** @type {Map<number, number>} The number of characters in each column that has any. */
    const lengths = new Map();
    for (const [column, cell] of lines.flatMap((cells) => [...cells.entries()])) {
        if (cell) {
            lengths.set(column, cell.length + (lengths.get(column) ?? 0));
        }
    }
    if (lengths.size > 2) {
        return null;
    }
    const longest = [...lengths].sort((one, other) => other[1] - one[1])[0]?.[0] ?? 0;
    const prompts = all[headings]?.findIndex((cell) => PROMPT_HEADING.test(cell)) ?? longest;
    return lines.map((cells) => {
        const name = cells.find((cell, column) => cell && column !== prompts) ?? "";
        const prompt = cells[prompts];
        return prompt ? { name, prompt } : { name: "", prompt: name };
    });
}

/** The text from which {@link readList} reads these rows again. @param {Row[]} rows */
export function writeList(rows) {
    const cell = (/** @type {string} */ text) =>
        text.startsWith('"') ? `"${text.replaceAll('"', '""')}"` : text;
    if (rows.some((row) => row.name)) {
        return ["name\tprompt", ...rows.map((row) => `${cell(row.name)}\t${cell(row.prompt)}`)].join("\n");
    }
    return rows.map((row) => cell(row.prompt)).join("\n");
}

/** The lines that are not empty. @param {string} text */
function readCells(text) {
    /** @type {string[][]} */
    const lines = [[]];
    const clean = text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
    for (const [, quoted, plain = "", end] of clean.matchAll(CELL)) {
        const cell = quoted?.replaceAll('""', '"') ?? plain;
        lines.at(-1)?.push(cell.replace(/\s+/g, " ").trim());
        if (end !== "\t") {
            lines.push([]);
        }
    }
    return lines.filter((cells) => filled(cells) > 0);
}

/** @param {string[]} cells */
const filled = (cells = []) => cells.filter(Boolean).length;
