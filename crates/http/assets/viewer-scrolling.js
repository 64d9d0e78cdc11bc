// Lets visitors scroll past an object: the wheel and upright swipes are the page's until they click the object.

/**
 * @param {HTMLElement} stage what is around the canvas, and hears of its events first
 * @param {HTMLCanvasElement} canvas
 * @param {(hint: string) => void} onHint told how the object can be moved, now and whenever that changes
 * @param {AbortSignal} [signal] ends it
 */
export function letPageScroll(stage, canvas, onHint, signal) {
    let isClicked = false;
    /** @type {PointerEvent | null} Where a single finger has come down. */
    let start = null;

    // A frame cannot tell whether the page around it scrolls.
    const pageScrolls = () =>
        !isClicked && (window.top !== window || document.documentElement.scrollHeight > innerHeight);
    const update = () => {
        canvas.style.touchAction = pageScrolls() ? "pan-y" : "none";
        const zoom = pageScrolls() ? "Ctrl and wheel" : "scroll";
        const turn = pageScrolls() ? "Swipe sideways" : "Drag";
        const hasMouse = matchMedia("(hover: hover)").matches;
        onHint(hasMouse ? `Drag to turn, ${zoom} to zoom` : `${turn} to turn, pinch to zoom`);
    };
    const choose = (/** @type {boolean} */ is) => () => {
        isClicked = is;
        update();
    };

    /** @param {WheelEvent} event */
    function wheel(event) {
        if (pageScrolls() && !event.ctrlKey) {
            event.stopPropagation();
        }
    }

    /** @param {PointerEvent} event */
    function down(event) {
        start = event.pointerType !== "mouse" && event.isPrimary ? event : null;
    }

    /** The browser reports the beginning of a swipe before it scrolls, which would tilt the object. @param {PointerEvent} event */
    function move(event) {
        if (start === null || !pageScrolls()) {
            return;
        }
        if (Math.abs(event.clientY - start.clientY) >= Math.abs(event.clientX - start.clientX)) {
            event.stopPropagation();
        }
    }

    const first = { capture: true, passive: true };
    stage.addEventListener("wheel", wheel, first);
    stage.addEventListener("pointerdown", down, first);
    stage.addEventListener("pointermove", move, first);
    canvas.addEventListener("click", choose(true));
    // A click elsewhere gives the page its wheel back.
    canvas.addEventListener("blur", choose(false));
    addEventListener("resize", update, { signal });
    update();
}
