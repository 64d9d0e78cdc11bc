export type { ClientOptions } from "./api.js";
export type { Image, TaskRequest } from "./arguments.js";
export { Client, type SubmitOptions } from "./client.js";
export { AbortedError, ApiError, NetworkError, Sn17Error, TaskFailedError } from "./errors.js";
export type { DownloadOptions, SignedUrlOptions } from "./files.js";
export { Task, type WaitOptions } from "./task.js";
export type { TaskBody } from "./types.js";
