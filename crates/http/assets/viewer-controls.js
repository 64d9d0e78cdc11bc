// Mouse, fingers and keys move the viewer's camera.

/** Degrees that the object turns when dragged along the shorter edge of the canvas. */
const DEGREES_BY_DRAG = 180;
const DEGREES_BY_KEY = 10;
/** How far a key moves the object, in shorter edges of the canvas. */
const MOVE_BY_KEY = 0.05;

/** @type {Record<string, [number, number]>} Right and down. */
const ARROWS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

/** @type {Record<string, (camera: import("./viewer-camera.js").Camera) => void>} */
const KEYS = {
    "+": (camera) => camera.zoom(0.9),
    "=": (camera) => camera.zoom(0.9),
    "-": (camera) => camera.zoom(1 / 0.9),
    f: (camera) => camera.frame(),
    r: (camera) => camera.reset(),
};

/**
 * Moves the camera when somebody drags, scrolls or presses a key on the canvas.
 *
 * @param {HTMLCanvasElement} canvas
 * @param {import("./viewer-camera.js").Camera} camera
 * @param {() => void} onInput called after each movement
 * @param {AbortSignal} signal ends it
 */
export function addControls(canvas, camera, onInput, signal) {
    /** @type {Map<number, PointerEvent>} The last event of each finger, or of the mouse, while it is down. */
    const pointers = new Map();
    // Otherwise the finger that turns the object also scrolls the page.
    canvas.style.touchAction = "none";

    canvas.addEventListener("pointerdown", down, { signal });
    canvas.addEventListener("pointermove", drag, { signal });
    canvas.addEventListener("lostpointercapture", (event) => pointers.delete(event.pointerId), { signal });
    canvas.addEventListener("contextmenu", (event) => event.preventDefault(), { signal });
    canvas.addEventListener("wheel", scroll, { signal, passive: false });
    canvas.addEventListener("keydown", press, { signal });

    /** @param {PointerEvent} event */
    function down(event) {
        canvas.setPointerCapture(event.pointerId);
        pointers.set(event.pointerId, event);
    }

    /** @param {PointerEvent} event */
    function drag(event) {
        const before = pointers.get(event.pointerId);
        if (before === undefined) {
            return;
        }
        const edge = Math.min(canvas.clientWidth, canvas.clientHeight);
        const [x, y] = [(event.clientX - before.clientX) / edge, (event.clientY - before.clientY) / edge];
        const other = [...pointers.values()].find(({ pointerId }) => pointerId !== event.pointerId);
        if (other !== undefined) {
            // The point between the fingers moves half as far as this one.
            camera.move(x / 2, y / 2);
            camera.zoom(gap(before, other) / gap(event, other));
        } else if (event.buttons === 1 && !event.shiftKey) {
            camera.turn(-DEGREES_BY_DRAG * x, -DEGREES_BY_DRAG * y);
        } else {
            camera.move(x, y);
        }
        pointers.set(event.pointerId, event);
        onInput();
    }

    /** @param {WheelEvent} event */
    function scroll(event) {
        event.preventDefault();
        const pixels = event.deltaY * (event.deltaMode === WheelEvent.DOM_DELTA_LINE ? 30 : 1);
        // Browsers report a pinch on a touchpad as a wheel with the control key, which moves less than a real one.
        camera.zoom(Math.exp(pixels * (event.ctrlKey && Math.abs(pixels) < 50 ? 0.01 : 0.001)));
        onInput();
    }

    /** @param {KeyboardEvent} event */
    function press(event) {
        if (event.ctrlKey || event.metaKey || event.altKey) {
            return;
        }
        const arrow = ARROWS[event.key];
        const action = KEYS[event.key.toLowerCase()];
        if (arrow !== undefined && event.shiftKey) {
            camera.move(MOVE_BY_KEY * arrow[0], MOVE_BY_KEY * arrow[1]);
        } else if (arrow !== undefined) {
            camera.turn(-DEGREES_BY_KEY * arrow[0], -DEGREES_BY_KEY * arrow[1]);
        } else if (action !== undefined) {
            action(camera);
        } else {
            return;
        }
        event.preventDefault();
        onInput();
    }
}

/**
 * Pixels between two fingers.
 *
 * @param {PointerEvent} a
 * @param {PointerEvent} b
 */
function gap(a, b) {
    return Math.max(1, Math.hypot(a.clientX - b.clientX, a.clientY - b.clientY));
}
