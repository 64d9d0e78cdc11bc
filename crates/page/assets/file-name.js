// Names for files that are safe on every system.

/** At four bytes each, so many leave room for an ending within 255 bytes. */
const CHARS_MAX = 50;
const WINDOWS_DEVICE = /^(con|prn|aux|nul|com\d|lpt\d)$/;

/** The letters and digits of a text, in any script. @param {string | null} text */
export function fileName(text) {
    const plain = (text ?? "").normalize("NFKC").toLowerCase();
    const words = plain.replace(/(?:[^\p{L}\p{M}\p{N}]\p{M}*)+/gu, "-");
    const name = [...words].slice(0, CHARS_MAX).join("").replace(/^-|-$/g, "") || "object";
    return WINDOWS_DEVICE.test(name) ? `${name}-object` : name;
}

/** Makes a function that numbers the names which it has given before. */
export function distinctNames() {
    const taken = new Set();
    return (/** @type {string} */ wanted) => {
        let name = wanted;
        // Disks compare capitals, in which σ and ς are the same.
        for (let number = 2; taken.has(name.toUpperCase()); number++) {
            name = `${wanted}-${number}`;
        }
        taken.add(name.toUpperCase());
        return name;
    };
}
