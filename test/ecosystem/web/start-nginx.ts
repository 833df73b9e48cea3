/** Puts nginx, with its default proxy settings, in front of a web server until the test ends. */

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { expect } from "vitest";
import { condaProgram } from "../../support/server/conda-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { startProgram } from "./start-program.ts";

/** Returns its origin. */
export async function startNginx(upstream: string): Promise<string> {
  const program = await condaProgram({ name: "nginx", version: "1.31.1", program: "../sbin/nginx" });
  const folder = tempFolder();
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const address = `127.0.0.1:${(probe.address() as AddressInfo).port}`;
  await once(probe.close(), "close");
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  // Started by root, nginx looks up the group "nobody", which Debian lacks.
  const user = process.getuid?.() === 0 ? "user root;" : "";
  writeFileSync(
    join(folder, "nginx.conf"),
    `${user} daemon off; master_process off; pid nginx.pid; error_log stderr crit; events {}
     http { access_log off; ${paths.join(" ")} server { listen ${address}; location / { proxy_pass ${upstream}; } } }`,
  );
  startProgram([program, "-p", folder, "-c", join(folder, "nginx.conf"), "-e", "stderr"]);
  await expect.poll(async () => (await fetch(`http://${address}`)).status, { timeout: 30_000 }).toBe(200);
  return `http://${address}`;
}
