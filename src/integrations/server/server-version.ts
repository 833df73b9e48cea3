/**
 * The Valkey version that this server reports. Client libraries use it for feature detection.
 */

export const SERVER_VERSION = "8.0.1";

/** The version reported to clients that only know Redis. */
export const REDIS_VERSION = "7.2.4";
