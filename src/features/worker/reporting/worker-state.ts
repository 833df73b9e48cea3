/**
 * Worker lifecycle states.
 *
 * `idle` is before `run`, and `starting` is before the first reply. `failed` follows a fatal error, such as a wrong
 * password or protocol version.
 */
export type WorkerState = "idle" | "starting" | "running" | "paused" | "closing" | "closed" | "failed";
