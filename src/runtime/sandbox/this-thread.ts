/** Whether this thread is a sandbox. The sandbox's script and its handler module load separate copies of EchoMQ. */

import { acrossReleases } from "../../protocol/package-copies.ts";

export function thisThread(): { isSandbox: boolean } {
  return acrossReleases("thread", () => ({ isSandbox: false }));
}
