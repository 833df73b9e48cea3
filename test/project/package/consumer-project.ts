/** A project outside this repository that installs the package, with the programs in `toolchains/`. */

import { execFile } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../tidy/repository.ts";

/** Turns off the tools' telemetry and update checks, and removes the test runner's own settings. */
const ENVIRONMENT = {
  DENO_NO_UPDATE_CHECK: "1",
  DO_NOT_TRACK: "1",
  NEXT_TELEMETRY_DISABLED: "1",
  NO_COLOR: "1",
  npm_config_audit: "false",
  npm_config_fund: "false",
  npm_config_prefer_offline: "true",
  npm_config_update_notifier: "false",
  pnpm_config_update_notifier: "false",
  ECHOMQ_URL: undefined,
  FORCE_COLOR: undefined,
  NODE_ENV: undefined,
  NODE_OPTIONS: undefined,
  NODE_PATH: undefined,
};

const COMMAND_MS_MAX = 300_000;

export class ConsumerProject {
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;

  /** `hasTools` keeps the manifest that lists the tools and the optional peers. */
  constructor(folder: string, { url, hasTools = false }: { url: string; hasTools?: boolean }) {
    this.folder = folder;
    this.env = { ...process.env, ...ENVIRONMENT, VALKEY_URL: url };
    const filter = (path: string) => hasTools || !path.endsWith("package-lock.json");
    cpSync(join(root, "test/project/package/toolchains"), folder, { recursive: true, filter });
    if (!hasTools) this.write("package.json", '{ "name": "consumer", "private": true }');
  }

  write(name: string, text: string): void {
    const path = join(this.folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }

  bin(name: string): string {
    return join(this.folder, "node_modules", ".bin", name);
  }

  /** Returns standard output. Rejects with all output unless the program exits with 0. */
  run(program: string, ...args: string[]): Promise<string> {
    return new Promise((resolve, reject) => {
      execFile(program, args, { cwd: this.folder, env: this.env, timeout: COMMAND_MS_MAX }, (error, stdout) =>
        error === null ? resolve(stdout) : reject(new Error(`${error.message}\n${stdout}`)),
      );
    });
  }

  async json(program: string, ...args: string[]): Promise<unknown> {
    return JSON.parse(await this.run(program, ...args));
  }
}
