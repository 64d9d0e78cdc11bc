// File names that are safe on every system. The rules are those of `sn17_teams::model::file_name`, for tasks without an asset.

const STEM_BYTES_MAX = 200;
const SLUG_BYTES_MAX = 100;
const UNNAMED = "object";
/** Includes the bidirectional controls, which can disguise a file's extension. */
const FORBIDDEN = /[\p{Cc}\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff<>:"/\\|?*]/u;
const WINDOWS_DEVICE = /^(con|prn|aux|nul|conin\$|conout\$|(com|lpt)\p{N})$/iu;
/** The extensions that `sn17_lists::image` knows. */
const IMAGE_EXTENSIONS =
    "png|jpe?g|webp|apng|arw|avif|bmp|cr[23]|dng|exr|gif|hei[cf]|ico|jfif|jp[2e]|jxl|nef|psd|svg|tga|tiff?";
/** Windows copies a path with quotes, and a URL may have a query. */
const IMAGE_NAME = new RegExp(`\\S\\.(${IMAGE_EXTENSIONS})(\\?\\S*)?["'”’]?$`, "i");
/** Such as "a floppy disk labelled logo.png". */
const SENTENCE = /^(a|an|the)( [^\s/\\]+){3,}$/i;

/** Whether a text is only the path, URL or file name of an image. @param {string} text */
export function isImageName(text) {
    return IMAGE_NAME.test(text) && !SENTENCE.test(text);
}

/** The file name, without an extension, for a name that a person has typed. A safe name stays as typed. @param {string} name */
export function stemOfName(name) {
    const parts = name.normalize("NFC").split(FORBIDDEN);
    const safeParts = parts.map((part) => part.trim()).filter((part) => /[^.]/.test(part));
    const visible = safeParts.join("-").replace(/^[-. ]+/, "");
    return usable(truncated(visible, STEM_BYTES_MAX).replace(/[. ]+$/, ""));
}

/** The file name for an object without a name: `A green chair!` becomes `a-green-chair`. @param {string} prompt */
export function stemOfPrompt(prompt) {
    const plain = folded(prompt).replace(/['’]/g, "");
    const words = plain.split(/[^\p{Alphabetic}\p{N}\p{M}_]/u);
    const slug = words.filter((word) => /[\p{Alphabetic}\p{N}]/u.test(word)).join("-");
    return usable(truncated(slug, SLUG_BYTES_MAX).replace(/-+$/, ""));
}

/** Names that differ only in case, or in how accents are encoded, are the same file on macOS. @param {string} name */
export function folded(name) {
    return name.toLowerCase().normalize("NFC");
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

/** @type {(text: string, bytesMax: number) => string} */
function truncated(text, bytesMax) {
    return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytesMax)).read);
}

/** @param {string} stem */
function usable(stem) {
    // Windows reserves a device name with any extension.
    const [first = ""] = stem.split(".");
    if (WINDOWS_DEVICE.test(first.trimEnd())) {
        return `${first}-${UNNAMED}${stem.slice(first.length)}`;
    }
    return stem || UNNAMED;
}
