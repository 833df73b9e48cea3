/**
 * Keeps a test from listening on a port that EchoMQ uses by default, where it could collide with a developer's own
 * server or be reached by that server's clients. Vitest runs it before each file, and child processes preload it.
 */

const { Server } = require("node:net");

/** Those of `serve`, `dashboard`, `http` and `metrics`. */
const DEFAULT_PORTS = [6379, 4100, 4200, 9400];

/** Returns a `listen` that throws for a default port. */
function guarded(listen) {
  return function listenElsewhere(...args) {
    const port = Number(args[0]?.port ?? args[0]);
    if (DEFAULT_PORTS.includes(port)) throw new Error(`A test may not listen on the default port ${port}. Use port 0.`);
    return listen.apply(this, args);
  };
}

if (Server.prototype.listen.name !== "listenElsewhere") Server.prototype.listen = guarded(Server.prototype.listen);

module.exports = { guarded };
