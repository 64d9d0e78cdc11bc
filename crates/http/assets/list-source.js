// The rows of a list, which the server reads, and the image files that the rows name.

import { json, Problem, withPatience } from "./api.js";
import { folded } from "./file-name.js";

/**
 * @typedef {{
 *     line: number, name?: string, prompt?: string, image?: string, image_sha256?: string, tags?: string[],
 *     seed?: number, generators?: string[], options?: import("./send.js").Options, clear?: string[],
 *     remake_deleted?: boolean
 * }} ListRow
 */
/** A row with its image file, if the row names one. @typedef {{ row: ListRow, file?: File }} Item */
/** @typedef {{ line: number, name: string, message: string }} RowProblem */
/**
 * @typedef {{
 *     name: string, items: Item[], problems: RowProblem[], notes: string[], sheets: string[], sheet: string | null,
 *     omitted: ListRow[], keeps_images?: boolean, lacksImages: boolean
 * }} List
 */
/** `content` is a file or pasted text. Without it, each image is a row. @typedef {{ content?: Blob, images: File[] }} Source */

const URL_PREFIX = /^(https?:\/\/|data:)/i;
/** @type {List} */
const EMPTY_LIST = {
    name: "",
    items: [],
    problems: [],
    notes: [],
    sheets: [],
    sheet: null,
    omitted: [],
    lacksImages: false,
};

/** @type {(source: Source, sheet: string, signal: AbortSignal) => Promise<List>} */
export async function readList({ content, images }, sheet, signal) {
    if (!content) {
        const items = images.map((file, index) => ({ row: { line: index + 1, name: nameOf(file) }, file }));
        return { ...EMPTY_LIST, items };
    }
    // A browser cannot read a file that was saved again after it was chosen.
    const start = await content
        .slice(0, 1)
        .arrayBuffer()
        .catch(() => undefined);
    if (!start) {
        throw new Problem(0, "The file has changed or moved since you chose it. Choose the file again.");
    }
    const query = new URLSearchParams({
        ...(content instanceof File && { file: content.name }),
        ...(sheet && { sheet }),
    });
    /** @type {Omit<List, "items" | "lacksImages"> & { rows: ListRow[] }} */
    const { rows, ...parsed } = await withPatience(() =>
        json(`/v1/lists?${query}`, { method: "POST", body: content, signal }),
    );
    const { items, problems } = attachImages(rows, images);
    return {
        ...parsed,
        items,
        problems: [...parsed.problems, ...problems],
        omitted: [...parsed.omitted, ...problems.map(({ line, name }) => ({ line, name }))],
        lacksImages: problems.length > 0,
    };
}

/** An image task is named after its file. @param {File} file */
export function nameOf(file) {
    return file.name.replace(/\.\w+$/, "");
}

/** Replaces each row's image path with a chosen file. @type {(rows: ListRow[], files: File[]) => { items: Item[], problems: RowProblem[] }} */
export function attachImages(rows, files) {
    const paths = new Set(rows.map(pathOf).filter(Boolean));
    /** @type {Item[]} */
    const items = [];
    /** @type {RowProblem[]} */
    const problems = [];
    for (const row of rows) {
        const path = pathOf(row);
        const { file, fault } = path ? findImage(path, paths, files) : { file: inlineImage(row), fault: "" };
        if (fault) {
            const message = `the image ${row.image} ${fault}`;
            problems.push({ line: row.line, name: row.name ?? row.image ?? "", message });
        } else {
            items.push(file ? { row: { ...row, image: undefined }, file } : { row });
        }
    }
    return { items, problems };
}

/** `sn17 make` identifies a `data:` URL by its decoded bytes. The server reports a damaged URL. @param {ListRow} row */
function inlineImage({ image = "" }) {
    const [, type, base64] = /^data:([^;,]*)[^,]*;base64,(.*)$/is.exec(image) ?? [];
    try {
        return base64
            ? new File([Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))], "image", {
                  type,
                  lastModified: 0,
              })
            : undefined;
    } catch {
        return undefined;
    }
}

/** Empty unless the row names an image file. @param {ListRow} row */
function pathOf({ image = "" }) {
    return URL_PREFIX.test(image) ? "" : folded(image).replace(/^(\.{1,2}\/)+/, "");
}

/**
 * A browser knows a file's path only if the user has chosen a folder. Otherwise, the file name alone must be unambiguous.
 * @type {(path: string, paths: Set<string>, files: File[]) => { file?: File, fault?: string }}
 */
function findImage(path, paths, files) {
    const name = path.split("/").at(-1);
    const named = files.filter((file) => folded(file.name) === name);
    if (named.length === 0) {
        return { fault: "is not among the chosen files: add the image" };
    }
    const inFolder = named.filter((file) => `/${folded(file.webkitRelativePath ?? "")}`.endsWith(`/${path}`));
    const isNameShared = [...paths].some((other) => other !== path && other.split("/").at(-1) === name);
    const matches = inFolder.length > 0 || isNameShared ? inFolder : named;
    return matches.length === 1
        ? { file: matches[0] }
        : { fault: "has the same file name as another image: add the folder that contains the images" };
}
