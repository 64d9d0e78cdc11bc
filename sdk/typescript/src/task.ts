import { type Api, sleep, taskPath } from "./api.js";
import { namingTask, TaskFailedError } from "./errors.js";
import { type DownloadOptions, download, type SignedUrlOptions, signedUrl } from "./files.js";
import { writeFile } from "./node.js";
import type { TaskBody } from "./types.js";

export interface WaitOptions {
    /** Receives the task's fields after each change. */
    onProgress?: (task: TaskBody) => void;
    /** Ends the wait, as `AbortSignal.timeout(60_000)` does, without cancelling the task. */
    signal?: AbortSignal;
}

/** Below the idle timeouts of common proxies. */
const POLL_SECS_MAX = 25;
const PROGRESS_SECS_MIN = 2;
/** Serverless hosts may respond before the requested wait is over. */
const PAUSE_SECS = 1;

export class Task {
    readonly #api: Api;

    /** Use `Client` to get a task. */
    constructor(
        api: Api,
        /** The fields of `GET /v1/tasks/{id}`, as last fetched. */
        public data: TaskBody,
    ) {
        this.#api = api;
    }

    get id(): string {
        return this.data.id;
    }

    get status(): TaskBody["status"] {
        return this.data.status;
    }

    /** Waits until the task has succeeded, or throws `TaskFailedError`. */
    async wait(options: WaitOptions = {}): Promise<this> {
        await namingTask(this.id, this.#pollUntilEnded(options));
        if (this.status !== "succeeded") {
            throw new TaskFailedError(this.data);
        }
        return this;
    }

    /** Cancels the task, unless the task has already ended. */
    async cancel({ signal }: { signal?: AbortSignal } = {}): Promise<this> {
        this.data = await namingTask(
            this.id,
            this.#api.task("POST", `${taskPath(this.id)}/cancel`, { signal }),
        );
        return this;
    }

    /** Downloads a format such as `glb` (a mesh) or `ply` (a splat), or a file of the API such as `splat.glb`. */
    download(file = "glb", options: DownloadOptions = {}): Promise<Uint8Array<ArrayBuffer>> {
        return namingTask(this.id, download(this.#api, this.data, file, options));
    }

    /** Downloads to `path`, whose extension selects the format unless `file` is given. Needs Node.js. */
    async save(path: string, { file, ...options }: DownloadOptions & { file?: string } = {}): Promise<void> {
        const extension = /\.(\w+)$/.exec(path)?.[1]?.toLowerCase() ?? "";
        await namingTask(this.id, writeFile(path, await this.download(file ?? extension, options)));
    }

    /** Creates a URL that opens one file without the API key, until the URL expires. See `download`. */
    signedUrl(file = "glb", options: SignedUrlOptions = {}): Promise<string> {
        return namingTask(this.id, signedUrl(this.#api, this.data, file, options));
    }

    async #pollUntilEnded({ onProgress, signal }: WaitOptions): Promise<void> {
        const start = performance.now();
        this.#report(undefined, onProgress);
        while (!this.data.ended_at) {
            const previous = this.data;
            const asked = performance.now();
            // Progress is polled less often as a task grows older, because a queue may take a week.
            const secs = onProgress ? Math.max(PROGRESS_SECS_MIN, (asked - start) / 10_000) : POLL_SECS_MAX;
            const query = { wait: Math.floor(Math.min(secs, POLL_SECS_MAX)) };
            this.data = await this.#api.task("GET", taskPath(this.id), { query, signal });
            this.#report(previous, onProgress);
            if (!this.data.ended_at) {
                await sleep(Math.max(0, PAUSE_SECS - (performance.now() - asked) / 1000), signal);
            }
        }
    }

    #report(previous: TaskBody | undefined, onProgress: WaitOptions["onProgress"]): void {
        if (isHindered(this.data) && !isHindered(previous)) {
            this.#api.warn(`task ${this.id} is waiting: ${this.data.waiting?.reason}`);
        }
        if (JSON.stringify(this.data) !== JSON.stringify(previous)) {
            onProgress?.(this.data);
        }
    }
}

function isHindered(task: TaskBody | undefined): boolean {
    return Boolean(task?.waiting?.blocked || task?.waiting?.no_miner_online);
}
