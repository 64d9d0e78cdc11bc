// Faults between the client and the real network, as replacements for `fetch`.

export async function loseResponse(url, init) {
    await (await fetch(url, init)).arrayBuffer();
    throw new TypeError("the connection was reset");
}

export function first(fault) {
    const faults = [fault];
    return (url, init) => (faults.pop() ?? fetch)(url, init);
}
