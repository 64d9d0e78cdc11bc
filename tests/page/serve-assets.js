// Serves the files of the page as they are on the disk, so that a change shows after a reload:
//
//     node serve-assets.js [ADDRESS of a running `sn17 serve`] [PORT]

import { readFile } from "node:fs/promises";
import { createServer, request as sendRequest } from "node:http";
import { extname } from "node:path";
import { pathToFileURL } from "node:url";

const ASSETS = new URL("../../crates/http/assets/", import.meta.url);

/** The content security policy of the real server. */
export const POLICY =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'; " +
    "worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/** @type {Record<string, string>} */
const TYPES = {
    ".css": "text/css; charset=utf-8",
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".svg": "image/svg+xml",
};

/**
 * Starts the server on 127.0.0.1. It answers `/` and `/assets/` itself, and passes all other requests on to
 * `network`.
 *
 * @param {{ network?: string, port?: number }} [options] `network`: address of a running `sn17 serve`;
 *     `port`: any free one if absent
 */
export async function serveAssets({ network, port = 0 } = {}) {
    const server = createServer((request, response) => {
        const file = assetOf(request.url ?? "/");
        if (file !== undefined) {
            void sendAsset(file, response, network);
        } else if (network !== undefined) {
            passOn(network, request, response);
        } else {
            response.writeHead(404).end();
        }
    });
    await new Promise((started) => server.listen(port, "127.0.0.1", () => started(undefined)));
    const address = /** @type {import("node:net").AddressInfo} */ (server.address());
    return {
        address: `http://127.0.0.1:${address.port}`,
        close() {
            server.close();
            server.closeAllConnections();
        },
    };
}

/**
 * The asset at this path. The folder in the middle is a hash that the real server changes with the files.
 *
 * @param {string} path
 */
function assetOf(path) {
    return /^\/(\?|$)/.test(path) ? "index.html" : /^\/assets\/[^/]+\/(\w[\w.-]*)$/.exec(path)?.[1];
}

/**
 * @param {string} file
 * @param {import("node:http").ServerResponse} response
 * @param {string} [network] whose page has the settings for the head
 */
async function sendAsset(file, response, network) {
    try {
        let content = await readFile(new URL(file, ASSETS), "utf8");
        if (file === "index.html" && network) {
            const real = await (await fetch(network, { headers: { accept: "text/html" } })).text();
            const settings = /(<meta name=.*\n)+/;
            content = content.replace(settings, (own) => settings.exec(real)?.[0] ?? own);
        }
        response.writeHead(200, {
            "Content-Type": TYPES[extname(file)] ?? "application/octet-stream",
            "Content-Security-Policy": POLICY,
            "Cache-Control": "no-store",
        });
        response.end(content);
    } catch {
        response.writeHead(404).end(`There is no asset ${file}.`);
    }
}

/**
 * @param {string} network
 * @param {import("node:http").IncomingMessage} request
 * @param {import("node:http").ServerResponse} response
 */
function passOn(network, request, response) {
    const { method, url: path } = request;
    const headers = { ...request.headers, host: new URL(network).host };
    const passed = sendRequest(network, { method, path, headers }, (answer) => {
        response.writeHead(answer.statusCode ?? 502, answer.headers);
        answer.pipe(response);
    });
    passed.on("error", (error) => {
        if (!response.headersSent) {
            response.writeHead(502);
        }
        response.end(`${network} does not answer: ${error.message}`);
    });
    response.on("close", () => passed.destroy());
    request.pipe(passed);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
    const [network, port] = process.argv.slice(2);
    const { address } = await serveAssets({ network, port: Number(port ?? 8017) });
    console.log(`The page is at ${address}.`);
}
