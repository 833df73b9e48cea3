/**
 * The only code that calls an application's logger, so no line can skip the copying of its error.
 * `test/project/tidy/logger.test.ts` checks that.
 */

import { runInCleanContext } from "../engine/context-ports.ts";
import type { Logger, Ports } from "../engine/ports.ts";
import { loggedFields, logMessage } from "./log-message.ts";

/** One wrapper per logger, so that once-per-logger warnings hold across queues and workers. */
const wrappers = new WeakMap<Logger, Logger>();
const ownLoggers = new WeakSet<Logger>();

/** Wraps a logger. Its errors are swallowed, because most logging has no caller to catch them. */
export function guardedLogger(logger: Logger): Logger {
  const writer = (level: keyof Logger) => (text: string, given?: Record<string, unknown>) => {
    try {
      const fields = given && loggedFields(given);
      const message = logMessage(text, fields);
      runInCleanContext(() => (fields === undefined ? logger[level](message) : logger[level](message, fields)));
    } catch {
      // There is nowhere to report a logger failure.
    }
  };
  const guarded = wrappers.get(logger) ?? {
    debug: writer("debug"),
    info: writer("info"),
    warn: writer("warn"),
    error: writer("error"),
  };
  // A wrapper that is passed on must not be wrapped again, which would append its errors twice.
  wrappers.set(logger, guarded).set(guarded, guarded);
  return guarded;
}

/** Marks one of the library's own loggers, which {@link guardedPorts} leaves as they are. */
export function ownLogger(logger: Logger): Logger {
  ownLoggers.add(logger);
  return logger;
}

/** Returns ports whose logger is guarded. An application can pass its own to an `EmbeddedEngine`. */
export function guardedPorts(ports: Ports): Ports {
  return ownLoggers.has(ports.logger) ? ports : { ...ports, logger: guardedLogger(ports.logger) };
}
