/** Builds and serves the Next.js application in the folder `next` of a project. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { onTestFinished } from "vitest";
import type { ConsumerProject } from "./consumer-project.ts";

/** `agentUpgrade` would check for updates. */
export const NEXT_CONFIG = "export default { experimental: { agentUpgrade: false } };";

/** Resolves to the server's origin. The server ends with the test. */
export async function serveNextApp(project: ConsumerProject, ...buildFlags: string[]): Promise<string> {
  project.write("next/next.config.mjs", NEXT_CONFIG);
  await project.run(project.bin("next"), "build", "next", ...buildFlags);
  const args = ["start", "next", "--hostname=127.0.0.1", "--port=0"];
  const child = spawn(project.bin("next"), args, {
    cwd: project.folder,
    env: project.env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  return await new Promise<string>((resolve, reject) => {
    let output = "";
    child.stdout.on("data", (chunk) => {
      output += String(chunk);
      const match = /(http:\/\/127\.0\.0\.1:\d+).*Ready/s.exec(output);
      if (match !== null) resolve(match[1]!);
    });
    child.once("exit", () => reject(new Error(`next start exited: ${output}`)));
  });
}
