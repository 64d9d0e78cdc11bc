import type { components } from "./generated/openapi.js";

/** The fields of `GET /v1/tasks/{id}`. */
export type TaskBody = components["schemas"]["TaskBody"];
export type CreateTaskBody = components["schemas"]["CreateTaskBody"];
export type Problem = components["schemas"]["Problem"];
