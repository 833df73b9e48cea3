/** Whether this thread is a sandbox. The sandbox's script and its handler module load separate copies of EchoMQ. */

import { processWide } from "../../protocol/package-copies.ts";

export function thisThread(): { isSandbox: boolean } {
  return processWide("thread", () => ({ isSandbox: false }));
}
