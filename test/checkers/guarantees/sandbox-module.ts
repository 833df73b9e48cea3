/** Writes the handler modules of sandboxed workers. Their reports come back through a file. */

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { transformWithOxc } from "vite";
import type { Event } from "./history.ts";

const HANDLER = fileURLToPath(new URL("handler.ts", import.meta.url));

const { code } = await transformWithOxc(readFileSync(HANDLER, "utf8"), HANDLER);

export class SandboxModules {
  readonly #folder = mkdtempSync(join(tmpdir(), "echomq-checker-"));
  readonly #journal = join(this.#folder, "journal");

  /** Returns the path of a module that reports as `worker`. */
  write(settings: { readonly packageFolder: string; readonly worker: string; readonly prefix: string }): string {
    const path = join(this.#folder, `${settings.worker}.mjs`);
    const glue = `
      import { appendFileSync } from "node:fs";
      import { createRequire } from "node:module";
      const { packageFolder, journal, ...host } = ${JSON.stringify({ ...settings, journal: this.#journal })};
      const now = () => Number(process.hrtime.bigint() / 1000n) / 1000;
      export default createHandlers({
        ...host,
        get api() { return createRequire(packageFolder + "/")("echomq"); },
        report: (report) => appendFileSync(journal, JSON.stringify({ ...report, at: now() }) + "\\n"),
        after(ms, action) { const timer = setTimeout(action, ms); return { cancel: () => clearTimeout(timer) }; },
        onHang: () => new Promise(() => {}),
      }).single;`;
    writeFileSync(path, code + glue);
    return path;
  }

  events(): Event[] {
    const lines = existsSync(this.#journal) ? readFileSync(this.#journal, "utf8").split("\n") : [];
    return lines.slice(0, -1).map((line) => JSON.parse(line) as Event);
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
