/** A loopback proxy that imitates the restrictions of a managed service in front of a test server. */

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";
import type { TestServer } from "./start-server.ts";
import { commandFrame, frameEnd, partsOf } from "./wire-frame.ts";

/** Returns the error or the text that replaces a command's reply, or `undefined` to let it run. */
export type Restriction = (parts: readonly string[]) => string | { readonly text: string } | undefined;

/** Starts a proxy that ends with the test, and returns its address. */
export async function restrictingProxy(server: TestServer, restriction: Restriction = () => undefined) {
  const sockets: Socket[] = [];
  const proxy = createServer({ noDelay: true }, (near) => {
    const far = connect(server.socketPath);
    sockets.push(near);
    near.on("error", () => {}).on("close", () => far.destroy());
    far.on("error", () => {}).on("close", () => near.destroy());
    far.pipe(near);
    let bytes = Buffer.alloc(0);
    near.on("data", (chunk: Buffer) => {
      bytes = Buffer.concat([bytes, chunk]);
      for (let end = frameEnd(bytes, 0); end !== undefined; end = frameEnd(bytes, 0)) {
        const frame = bytes.subarray(0, end);
        const reply = restriction(partsOf(frame));
        // The server returns the replacement, which keeps the replies in order.
        if (reply === undefined) far.write(frame);
        else if (typeof reply === "string") far.write(commandFrame(["EVAL", "return {err=ARGV[1]}", "0", reply]));
        else far.write(commandFrame(["ECHO", reply.text]));
        bytes = bytes.subarray(end);
      }
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    proxy.close();
    for (const socket of sockets) socket.destroy();
  });
  return { host: "127.0.0.1", port: (proxy.address() as AddressInfo).port };
}
