// A message at the bottom of the window, which outlasts the view that caused it.

import { button, element, fill, span } from "./dom.js";

const SHOWN_MS = 20_000;

const node = element("div", { class: "notice", role: "status" });
let timer = 0;
document.body.append(node);

/** Replaces the previous notice. @type {(text: string, action?: { label: string, run: () => unknown }) => void} */
export function notify(text, action) {
    const close = button("✕", dismiss, "quiet");
    close.setAttribute("aria-label", "Dismiss");
    const act = () => {
        dismiss();
        action?.run();
    };
    fill(node, span("", text), action && button(action.label, act, "quiet"), close);
    clearTimeout(timer);
    timer = window.setTimeout(() => node.matches(":hover, :focus-within") || dismiss(), SHOWN_MS);
}

function dismiss() {
    fill(node);
}
