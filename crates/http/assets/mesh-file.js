// What the web UI says about a mesh, which the network makes when it is first asked for.

import { sentence } from "./format.js";

export const MAKING = "Making the mesh, which takes a few seconds…";

/** The messages of a file's `x-sn17-warning` headers, which the browser has joined with commas. @param {Response} response */
export function exportWarnings(response) {
    const messages = (response.headers.get("x-sn17-warning") ?? "").split(/(?:^|, )[a-z]+(?:_[a-z]+)+: /);
    return messages.filter(Boolean).map(sentence);
}
