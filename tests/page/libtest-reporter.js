// Reports in the form of a Rust test program, which xtask reads.

/** @param {AsyncIterable<import("node:test/reporters").TestEvent>} events */
export default async function* report(events) {
    /** @type {string[]} */
    const failures = [];
    /** @type {Record<string, string>} By file; a file that cannot be loaded counts as a test and says why here. */
    const said = {};
    for await (const { type, data } of events) {
        if (type === "test:stderr") {
            said[data.file] = (said[data.file] ?? "") + data.message;
        }
        if (type !== "test:pass" && type !== "test:fail") {
            continue;
        }
        const { name, skip, details } = data;
        const error = type === "test:fail" ? data.details.error : undefined;
        // A group of tests counts itself only if it was skipped, or could not be prepared.
        const isForItsTests =
            error === undefined || ("failureType" in error && error.failureType === "subtestsFailed");
        if (details.type === "suite" && skip === undefined && isForItsTests) {
            continue;
        }
        const seconds = (details.duration_ms / 1000).toFixed(3);
        if (skip !== undefined) {
            yield `test ${name} ... ignored, ${skip}\n`;
        } else if (error === undefined) {
            yield `test ${name} ... ok <${seconds}s>\n`;
        } else {
            yield `test ${name} ... FAILED <${seconds}s>\n`;
            failures.push(`---- ${name} stdout ----\n${describe(error)}\n${said[name] ?? ""}`);
        }
    }
    if (failures.length > 0) {
        yield `\nfailures:\n\n${failures.join("\n")}\nfailures:\n`;
    }
}

/** @param {Error} error */
function describe({ message, cause }) {
    return cause instanceof Error ? (cause.stack ?? cause.message) : message;
}
