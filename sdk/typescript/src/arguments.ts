// Converts the caller's arguments to a request's body, or refuses them before anything is sent.

import { Sn17Error } from "./errors.js";
import { readFile } from "./node.js";
import type { CreateTaskBody } from "./types.js";

/** An image file's content or location. A string is a URL or base64. A `file:` URL needs Node.js. */
export type Image =
    Blob | Uint8Array | ArrayBuffer | ReadableStream<Uint8Array> | AsyncIterable<Uint8Array> | URL | string;

/** The fields of `POST /v1/tasks`. */
export type TaskRequest = Omit<CreateTaskBody, "image" | "views"> & {
    image?: Image;
    views?: Record<string, Image>;
};

/** `String.fromCharCode` takes its bytes as arguments, whose number is limited. */
const CHUNK_BYTES = 8192;

export async function taskBody(request: string | TaskRequest): Promise<object> {
    if (typeof request === "string") {
        return { prompt: request };
    }
    if (!isRecord(request)) {
        throw new Sn17Error(
            `the request must be a prompt or an object such as \`{ image }\`, not ${kindOf(request)}`,
        );
    }
    const { image, views, ...fields } = request;
    // All streams are read at once, because Node.js throws the error of a stream that has no reader yet.
    const [front, others] = await Promise.all([
        encoded("image", image),
        isRecord(views) ? encodedViews(views) : views,
    ]);
    const body = { ...fields, image: front, views: others };
    for (const [name, value] of Object.entries(body)) {
        checkJson(name, value);
    }
    return body;
}

/** `JSON.stringify` would silently turn `NaN` into `null`, and a `Set` or a `Blob` into `{}`. */
export function checkJson(name: string, value: unknown): void {
    try {
        JSON.stringify(value, (_, part: unknown) => {
            const isScalar =
                part == null || ["string", "boolean"].includes(typeof part) || Number.isFinite(part);
            if (isScalar || Array.isArray(part) || isRecord(part)) {
                return part;
            }
            throw new TypeError(
                `it has ${typeof part === "number" ? part : `a value of type ${kindOf(part)}`}`,
            );
        });
    } catch (cause) {
        throw new Sn17Error(`\`${name}\` cannot be sent as JSON: ${(cause as Error).message}`);
    }
}

async function encodedViews(views: Record<string, Image>): Promise<object> {
    const entries = Object.entries(views).map(async ([view, image]) => [
        view,
        await encoded(`views.${view}`, image),
    ]);
    return Object.fromEntries(await Promise.all(entries));
}

async function encoded(name: string, image: unknown): Promise<string | undefined> {
    if (image == null) {
        return undefined;
    }
    const isRemote = image instanceof URL && image.protocol !== "file:";
    const text = isRemote || typeof image === "string" ? String(image) : base64(await bytesOf(name, image));
    if (!text.trim()) {
        throw new Sn17Error(`\`${name}\` is empty, or is a stream that was already read`);
    }
    return text;
}

async function bytesOf(name: string, image: object): Promise<Uint8Array> {
    const content = await read(image).catch((cause) => {
        throw new Sn17Error(`cannot read \`${name}\`: ${cause}`, { cause });
    });
    if (!content) {
        throw new Sn17Error(
            `\`${name}\` must be an image file's bytes, a Blob, a stream, a URL or base64, not ${kindOf(image)}`,
        );
    }
    return content;
}

/** Avoids `instanceof`, which fails for the classes of polyfills and of other realms. */
async function read(image: object): Promise<Uint8Array | undefined> {
    if (ArrayBuffer.isView(image)) {
        return new Uint8Array(image.buffer, image.byteOffset, image.byteLength);
    }
    if (kindOf(image) === "ArrayBuffer") {
        return new Uint8Array(image as ArrayBuffer);
    }
    if (image instanceof URL) {
        return readFile(image);
    }
    if (typeof (image as Blob).arrayBuffer === "function") {
        return new Uint8Array(await (image as Blob).arrayBuffer());
    }
    // Safari cannot iterate over a stream.
    if (kindOf(image) === "ReadableStream") {
        return read(new Response(image as ReadableStream));
    }
    return isAsyncIterable(image) ? read(await collected(image)) : undefined;
}

async function collected(stream: AsyncIterable<unknown>): Promise<Blob> {
    const chunks: BlobPart[] = [];
    for await (const chunk of stream) {
        if (!ArrayBuffer.isView(chunk)) {
            throw new TypeError("the stream must yield bytes, so open it without an encoding");
        }
        chunks.push(chunk as Uint8Array<ArrayBuffer>);
    }
    return new Blob(chunks);
}

function base64(bytes: Uint8Array): string {
    let text = "";
    for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
        text += String.fromCharCode(...bytes.subarray(start, start + CHUNK_BYTES));
    }
    return btoa(text);
}

function isAsyncIterable(value: unknown): value is AsyncIterable<unknown> {
    return Symbol.asyncIterator in Object(value);
}

function isRecord(value: unknown): value is object {
    return kindOf(value) === "Object" && !isAsyncIterable(value);
}

/** Such as `Promise` or `Number`. */
function kindOf(value: unknown): string {
    return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
