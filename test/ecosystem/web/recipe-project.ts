/** What the tests of the host recipes share: the printed files, and the application's own code that they import. */

import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * A job whose `to` is `slow` ends only a moment after SIGTERM, so it prints "sent" only if its process gets the signal
 * and waits.
 */
export const APP = `
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

export const tenantOf = async (cookie) => /session=(\\w+)/.exec(cookie ?? "")?.[1];

export async function send(job) {
  const signal = job.data.to === "slow" ? once(process, "SIGTERM").then(() => sleep(500)) : undefined;
  console.log("sending to " + job.data.to);
  await signal;
  console.log("sent to " + job.data.to);
  return "sent";
}

export default send;
`;

/** Writes `app.mjs`, and each code block of `text` that starts with a comment that names its file. */
export function writeRecipe(folder: string, text: string): void {
  writeFileSync(join(folder, "app.mjs"), APP);
  for (const [, path, code] of text.matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```/gms)) {
    mkdirSync(dirname(join(folder, path!)), { recursive: true });
    writeFileSync(join(folder, path!), code!);
  }
}
