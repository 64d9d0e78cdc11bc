// A first visit to a new network, as the program serves it. The environment variable SN17 names the program.

import assert from "node:assert/strict";
import { test } from "node:test";
import { colors, openPage, startBrowser } from "./browser.js";
import { ends, skip, startNetwork, until } from "./two-miners.js";

const NAME = '<i>Clay</i> & "Co"';
const CONTACT =
    "<b>Ann</b> (ann@clay.example), https://clay.example/keys?a=1. javascript:alert(1) http://old.example";

test("a new network shows an example, its name, and whom to ask for a key", { skip }, async () => {
    const network = await startNetwork({}, ["--network-name", NAME, "--contact", CONTACT]);
    const browser = await startBrowser();
    ends.push(() => browser.close());
    const page = await openPage(browser, { viewport: { width: 480, height: 800 } });
    await page.goto(network.url);

    const large = page.getByRole("region", { name: "An object" });
    await large.getByText("Example", { exact: true }).waitFor();
    await large.getByText("to turn").waitFor();
    const canvas = large.locator("canvas");
    const first = await canvas.screenshot();
    await until(async () => !first.equals(await canvas.screenshot()));
    await large.getByRole("button", { name: "Stop turning" }).click();
    assert.ok((await colors(canvas)) > 1000);
    assert.equal(await page.getByRole("heading", { name: "Winners of duels" }).count(), 0);

    await canvas.hover();
    await page.mouse.wheel(0, 100);
    await page.waitForFunction(() => scrollY > 0);
    await large.getByRole("button", { name: "Ask for this" }).click();
    assert.match(await page.getByLabel("What should it be?").inputValue(), /lighthouse/);

    await page.getByRole("link", { name: NAME }).waitFor();
    assert.ok((await page.title()).endsWith(` · ${NAME}`));
    const links = page.getByText(CONTACT).getByRole("link");
    const addresses = await links.evaluateAll((links) => links.map((link) => link.getAttribute("href")));
    assert.deepEqual(addresses, ["mailto:ann@clay.example", "https://clay.example/keys?a=1"]);
});
