// What a colleague who has only a browser does with a batch. Each step works on every host, and needs a logged-in page.

import assert from "node:assert/strict";
import { Zip } from "../../crates/http/assets/zip.js";
import { saved } from "./browser.js";
import { unzip } from "./unzip.js";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("playwright-core").Locator} Locator */
/** @typedef {{ name: string, mimeType: string, buffer: Buffer }} Upload */

const SCHEMAS = "http://schemas.openxmlformats.org";
const RELATIONSHIPS = `${SCHEMAS}/officeDocument/2006/relationships`;

/** @type {(place: Page | Locator, name: string | RegExp) => Locator} */
export function button(place, name) {
    return place.getByRole("button", { name, exact: true });
}

/** Waits for an element, and fails at once if the page shows an error instead. @type {(page: Page, wanted: Locator) => Promise<void>} */
export async function expectShown(page, wanted) {
    const errors = page.getByRole("alert").filter({ hasText: /./ });
    await wanted.or(errors).first().waitFor();
    assert.deepEqual(await errors.allTextContents(), []);
}

/** @type {(page: Page, view: string) => Promise<unknown>} */
export function openView(page, view) {
    return page.goto(new URL(`/#${view}`, page.url()).href);
}

/** @type {(page: Page, url: string, key: string) => Promise<void>} */
export async function logIn(page, url, key) {
    await page.goto(url);
    await page.getByLabel("API key").fill(key);
    await page.getByLabel("API key").press("Enter");
    await page.getByRole("heading", { name: "Library" }).waitFor();
}

/** The choice stays for later lists. @type {(page: Page, names: string[]) => Promise<void>} */
export async function chooseGenerators(page, names) {
    await openView(page, "/");
    await page.reload();
    await button(page, "Options").click();
    const boxes = page.getByRole("group", { name: /^Generators/ }).getByRole("checkbox");
    await boxes.first().waitFor();
    for (const box of await boxes.all()) {
        await box.setChecked(names.includes((await box.getAttribute("value")) ?? ""));
    }
}

/**
 * Chooses a list file, with any images that it names. Returns the text of the plan.
 * @type {(page: Page, files: string | string[] | Upload | Upload[], sheet?: string) => Promise<string>}
 */
export async function reviewList(page, files, sheet) {
    await openView(page, "/");
    await page.getByLabel("List file").setInputFiles(files);
    const dialog = page.getByRole("dialog");
    const rows = dialog.getByRole("region", { name: "Rows", exact: true });
    await expectShown(page, rows);
    if (sheet) {
        await dialog.getByLabel("Sheet").selectOption(sheet);
        await expectShown(page, rows);
    }
    return dialog.innerText();
}

/** Accepts the plan on display. Returns the id of the batch. @param {Page} page */
export async function acceptPlan(page) {
    await button(page.getByRole("dialog"), /^Generate \d|the batch$/).click();
    await expectShown(page, page.locator(".batch-progress strong"));
    return page.url().split("/").at(-1) ?? "";
}

/** Sends a workbook or another list file. @type {(page: Page, files: Parameters<typeof reviewList>[1], sheet?: string) => Promise<{ plan: string, batch: string }>} */
export async function uploadList(page, files, sheet) {
    const plan = await reviewList(page, files, sheet);
    return { plan, batch: await acceptPlan(page) };
}

/** Waits until the batch's page shows these counts, such as `40 of 40 done`. @type {(page: Page, batch: string, counts: string | RegExp) => Promise<void>} */
export async function awaitCounts(page, batch, counts) {
    await openView(page, `/batches/${batch}`);
    await expectShown(page, page.locator(".batch-progress").getByText(counts, { exact: true }));
}

/** Opens the task of the asset with this name. @type {(page: Page, batch: string, name: string) => Promise<void>} */
export async function openAsset(page, batch, name) {
    await openView(page, `/batches/${batch}`);
    await page.getByLabel("Search the batch").fill(name);
    await page.locator(".tiles .title").getByText(name, { exact: true }).click();
    await expectShown(page, page.getByRole("link", { name: /^Line \d+$/ }));
}

/** Adds a version with another prompt. @type {(page: Page, batch: string, name: string, prompt: string) => Promise<void>} */
export async function correctPrompt(page, batch, name, prompt) {
    await openAsset(page, batch, name);
    await button(page, "Edit prompt").click();
    await page.getByRole("textbox", { name: "Prompt" }).fill(prompt);
    await button(page, "Generate").click();
    await expectShown(page, page.locator(".versions [aria-current]").getByText(prompt));
}

/** @type {(page: Page, batch: string, options?: { running: boolean }) => Promise<void>} */
export async function cancelBatch(page, batch, { running } = { running: false }) {
    await openView(page, `/batches/${batch}`);
    await button(page, "Cancel…").click();
    await page.getByLabel("Also stop running tasks").setChecked(running);
    await button(page, "Cancel the batch").click();
    await expectShown(page, page.getByText(/^Cancelled by /));
}

/** Moves an asset's current version to the trash. @type {(page: Page, batch: string, name: string) => Promise<void>} */
export async function deleteAsset(page, batch, name) {
    await openAsset(page, batch, name);
    await button(page, "Delete").click();
    await expectShown(page, page.getByText(`Moved “${name}” to the trash.`));
    await page.waitForURL(/#\/batches\//);
}

/** Returns what the trash said about the deletion. @type {(page: Page, name: string) => Promise<string>} */
export async function restoreFromTrash(page, name) {
    await openView(page, "/trash");
    const actions = page.getByRole("group", { name, exact: true });
    const text = await page.getByRole("listitem").filter({ has: actions }).innerText();
    await button(actions, "Restore").click();
    await expectShown(page, page.getByText(`Restored “${name}”.`));
    return text;
}

/** The files of the batch's ZIP by name, and its manifest. @type {(page: Page, batch: string) => Promise<{ files: Map<string, Buffer>, manifest: any }>} */
export async function downloadBatch(page, batch) {
    await openView(page, `/batches/${batch}`);
    await page.locator(".batch-summary").getByText("Download ZIP").click();
    const files = unzip((await saved(page, () => button(page, "Download").click())).content);
    await page.keyboard.press("Escape");
    const manifest = JSON.parse(String(files.get("manifest.json")));
    files.delete("manifest.json");
    return { files, manifest };
}

/** An xlsx file with these rows, by the name of their sheet. @type {(name: string, sheets: Record<string, (string | number)[][]>) => Promise<Upload>} */
export async function workbook(name, sheets) {
    const names = Object.keys(sheets);
    const listed = names.map(
        (title, index) => `<sheet name="${escaped(title)}" sheetId="${index + 1}" r:id="r${index}"/>`,
    );
    const parts = {
        "[Content_Types].xml": `<Types xmlns="${SCHEMAS}/package/2006/content-types"><Default Extension="xml" ContentType="application/xml"/></Types>`,
        "_rels/.rels": relationships("officeDocument", ["xl/workbook.xml"]),
        "xl/workbook.xml": `<workbook xmlns="${SCHEMAS}/spreadsheetml/2006/main" xmlns:r="${RELATIONSHIPS}"><sheets>${listed.join("")}</sheets></workbook>`,
        "xl/_rels/workbook.xml.rels": relationships(
            "worksheet",
            names.map((_, index) => `worksheets/sheet${index + 1}.xml`),
        ),
        ...Object.fromEntries(
            Object.values(sheets).map((rows, index) => [
                `xl/worksheets/sheet${index + 1}.xml`,
                worksheet(rows),
            ]),
        ),
    };
    const zip = new Zip();
    for (const [path, xml] of Object.entries(parts)) {
        await zip.add(path, new Blob([xml]), new Date());
    }
    return {
        name,
        mimeType: "application/octet-stream",
        buffer: Buffer.from(await zip.finish().arrayBuffer()),
    };
}

/** @type {(type: string, targets: string[]) => string} */
function relationships(type, targets) {
    const items = targets.map(
        (target, index) =>
            `<Relationship Id="r${index}" Type="${RELATIONSHIPS}/${type}" Target="${target}"/>`,
    );
    return `<Relationships xmlns="${SCHEMAS}/package/2006/relationships">${items.join("")}</Relationships>`;
}

/** @param {(string | number)[][]} rows */
function worksheet(rows) {
    const lines = rows.map(
        (cells, index) =>
            `<row r="${index + 1}">${cells.map((value, column) => cell(value, column, index + 1)).join("")}</row>`,
    );
    return `<worksheet xmlns="${SCHEMAS}/spreadsheetml/2006/main"><sheetData>${lines.join("")}</sheetData></worksheet>`;
}

/** @type {(value: string | number, column: number, row: number) => string} */
function cell(value, column, row) {
    const place = `${String.fromCharCode(65 + column)}${row}`;
    return typeof value === "number"
        ? `<c r="${place}"><v>${value}</v></c>`
        : `<c r="${place}" t="inlineStr"><is><t>${escaped(value)}</t></is></c>`;
}

/** @param {string} text */
function escaped(text) {
    return text.replace(/[<&"]/g, (letter) => `&#${letter.charCodeAt(0)};`);
}
