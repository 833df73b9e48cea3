/** Writes the handler modules of sandboxed workers. They share their reports and counters through files. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { transformWithOxc } from "vite";
import type { Host } from "./handler.ts";
import type { Event } from "./history.ts";

const HANDLER = fileURLToPath(new URL("handler.ts", import.meta.url));

const { code } = await transformWithOxc(readFileSync(HANDLER, "utf8"), HANDLER);

export type HostSettings = Pick<
  Host,
  "worker" | "version" | "versioning" | "unitMs" | "childQueue" | "childOptions" | "sinkQueue"
>;

export class SandboxModules {
  readonly #folder = mkdtempSync(join(tmpdir(), "echomq-workflows-"));
  readonly #reports = join(this.#folder, "reports");
  #readCount = 0;

  constructor() {
    writeFileSync(this.#reports, "");
  }

  /** Returns the module's path. */
  write(settings: HostSettings, packageFolder: string): string {
    const path = join(this.#folder, `${settings.worker}.mjs`);
    const glue = `
      import { appendFileSync, writeFileSync } from "node:fs";
      import { createRequire } from "node:module";
      const [host, folder, reports, from] = ${JSON.stringify([settings, this.#folder, this.#reports, `${packageFolder}/`])};
      export default createHandler({
        ...host,
        get api() { return createRequire(from)("echomq"); },
        report(report) {
          const at = Number(process.hrtime.bigint() / 1000n) / 1000;
          appendFileSync(reports, JSON.stringify({ ...report, at }) + "\\n");
        },
        count(name) {
          // Only one sandbox can create each numbered file.
          for (let count = 1; ; count++) {
            try {
              writeFileSync(folder + "/" + name + " " + count, "", { flag: "wx" });
              return count;
            } catch (error) {
              if (error.code !== "EEXIST") throw error;
            }
          }
        },
        after(ms, action) { const timer = setTimeout(action, ms); return { cancel: () => clearTimeout(timer) }; },
      });`;
    writeFileSync(path, code + glue);
    return path;
  }

  /** The reports since the last call. */
  takeEvents(): Event[] {
    const lines = readFileSync(this.#reports, "utf8").split("\n").slice(this.#readCount, -1);
    this.#readCount += lines.length;
    return lines.map((line) => JSON.parse(line) as Event);
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
