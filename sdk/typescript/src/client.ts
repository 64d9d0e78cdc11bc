import { Api, type ClientOptions, taskPath } from "./api.js";
import { namingTask } from "./errors.js";
import { Task, type WaitOptions } from "./task.js";
import type { CreateTaskBody } from "./types.js";

/** The fields of `POST /v1/tasks`. `image` is a file's content, a URL or base64. */
export type TaskRequest = Omit<CreateTaskBody, "image"> & { image?: Blob | Uint8Array | string };

export interface SubmitOptions {
    /** Calls with the same key return the same task. Defaults to a new key, which covers this call's retries. */
    idempotencyKey?: string;
    signal?: AbortSignal;
}

/** `String.fromCharCode` takes its bytes as arguments, whose number is limited. */
const CHUNK_BYTES = 8192;

/** A connection to a network. */
export class Client {
    readonly #api: Api;

    constructor(options: ClientOptions = {}) {
        this.#api = new Api(options);
    }

    /** Submits a task, and waits until the task has succeeded. */
    async generate(request: string | TaskRequest, options: SubmitOptions & WaitOptions = {}): Promise<Task> {
        return (await this.submit(request, options)).wait(options);
    }

    /** Creates a task without waiting. A string is a text prompt. */
    async submit(request: string | TaskRequest, options: SubmitOptions = {}): Promise<Task> {
        const body =
            typeof request === "string"
                ? { prompt: request }
                : { ...request, image: await encoded(request.image) };
        const call = { body, idempotencyKey: options.idempotencyKey || randomKey(), signal: options.signal };
        return new Task(this.#api, await this.#api.task("POST", "/v1/tasks", call));
    }

    /** Fetches an existing task. */
    async task(id: string, { signal }: { signal?: AbortSignal } = {}): Promise<Task> {
        return new Task(this.#api, await namingTask(id, this.#api.task("GET", taskPath(id), { signal })));
    }
}

/** `crypto.randomUUID` is missing in pages that are served over plain HTTP. */
function randomKey(): string {
    return crypto.getRandomValues(new Uint32Array(4)).join("-");
}

async function encoded(image: TaskRequest["image"]): Promise<string | undefined> {
    if (image === undefined || typeof image === "string") {
        return image;
    }
    const bytes = image instanceof Blob ? new Uint8Array(await image.arrayBuffer()) : new Uint8Array(image);
    let text = "";
    for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
        text += String.fromCharCode(...bytes.subarray(start, start + CHUNK_BYTES));
    }
    return btoa(text);
}
