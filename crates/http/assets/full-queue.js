// Waits while the network refuses new tasks because its queue is full. A refusal costs no quota, so the wait has no limit.

import { Problem } from "./api.js";
import { openDialog } from "./dialog.js";
import { aside, block, button, element, fill, paragraph } from "./dom.js";
import { duration } from "./format.js";

/** @typedef {import("./dom.js").Part} Part */
/**
 * Where a wait is shown. `signal` ends the wait.
 * @typedef {{ signal: AbortSignal, show: (...parts: Part[]) => void, close: () => void }} WaitView
 */

/** The limits of the pause that the network can ask for. */
const PAUSE_SECS = { min: 1, max: 600 };
/** A pause is longer by up to this share, so that clients that were refused together do not return together. */
const JITTER = 0.2;

/**
 * Repeats a call until the queue has room. The call must be safe to repeat.
 * @type {<T>(ask: () => Promise<T>, view: WaitView) => Promise<T>}
 */
export async function whenRoom(ask, view) {
    const begun = Date.now();
    try {
        for (;;) {
            try {
                return await ask();
            } catch (error) {
                if (!(error instanceof Problem && error.fullQueue)) {
                    throw error;
                }
                await pause(error.fullQueue, begun, view);
            }
        }
    } finally {
        view.close();
    }
}

/** A dialog, which opens at the first refusal. Closing it ends the wait. @returns {WaitView} */
export function waitDialog() {
    const stopped = new AbortController();
    /** @type {{ dialog: HTMLDialogElement, content: HTMLElement } | undefined} */
    let shown;
    return {
        signal: stopped.signal,
        show(...parts) {
            shown ??= openWaitDialog(stopped);
            fill(shown.content, parts);
        },
        close: () => shown?.dialog.close(),
    };
}

/** @param {AbortController} stopped */
function openWaitDialog(stopped) {
    const content = block("stack");
    const stop = button("Stop waiting", () => dialog.close());
    const dialog = openDialog("Waiting for room", content, block("row end", stop));
    dialog.addEventListener("close", () => stopped.abort());
    return { dialog, content };
}

/** @type {(refusal: { reason: string, retrySecs: number }, begun: number, view: WaitView) => Promise<void>} */
async function pause({ reason, retrySecs }, begun, view) {
    view.signal.throwIfAborted();
    const askedSecs = Math.min(Math.max(retrySecs || 0, PAUSE_SECS.min), PAUSE_SECS.max);
    const pauseMs = 1000 * askedSecs * (1 + JITTER * Math.random());
    const retryAt = Date.now() + pauseMs;
    const timer = element("p", { role: "timer" });
    const tick = () => fill(timer, describeWait(begun, retryAt));
    tick();
    const advice = "Keep this page open: it retries until there is room. Waiting uses none of your quota.";
    view.show(paragraph(reason), timer, aside(advice));
    const ticking = setInterval(tick, 1000);
    try {
        await sleep(pauseMs, view.signal);
    } finally {
        clearInterval(ticking);
    }
    fill(timer, "Retrying…");
}

/** @type {(begun: number, retryAt: number) => string} */
function describeWait(begun, retryAt) {
    const waitedSecs = (Date.now() - begun) / 1000;
    const leftSecs = Math.max(Math.round((retryAt - Date.now()) / 1000), 0);
    const countdown = `${Math.floor(leftSecs / 60)}:${String(leftSecs % 60).padStart(2, "0")}`;
    return `Next attempt in ${countdown}.${waitedSecs >= 60 ? ` You have waited ${duration(waitedSecs)}.` : ""}`;
}

/** @type {(ms: number, signal: AbortSignal) => Promise<void>} */
function sleep(ms, signal) {
    return new Promise((resolve, reject) => {
        const abort = () => {
            clearTimeout(timeout);
            reject(signal.reason);
        };
        const wake = () => {
            signal.removeEventListener("abort", abort);
            resolve();
        };
        const timeout = setTimeout(wake, ms);
        signal.addEventListener("abort", abort, { once: true });
    });
}
