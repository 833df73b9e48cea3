/**
 * A program with an engine but no listeners, to test what happens when its server stops.
 *
 * It uses the built package, as a user's program does. It reports each state to its parent, and exits after a close
 * request once nothing keeps it alive.
 */

import { once } from "node:events";
import { nodePorts } from "../../../../dist/runtime/platform/node-ports.js";
import { ValkeyEngine } from "../../../../dist/storage/valkey/valkey-engine.js";

const engine = new ValkeyEngine({ connection: process.argv[2], ports: nodePorts() });
await engine.ready();
engine.listenForWake("emq:{q}:wake", { onToken() {}, onLost() {} }).arm();
await engine.subscribe("channel", () => {});
process.send("ready");
engine.onState((state) => process.send(state));
await once(process, "message");
await engine.close();
process.disconnect();
