/** Starts a MySQL server that listens only on a Unix socket, with one user and the table `writes`. */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { condaProgram } from "../../support/server/conda-server.ts";

export async function startMysql(folder: string, password: string) {
  const program = await condaProgram({ name: "mysql-server", version: "9.6.0", program: "mysqld" });
  const [socketPath, setUp] = [join(folder, "socket"), join(folder, "set-up.sql")];
  const common = ["--no-defaults", `--user=${userInfo().username}`, `--datadir=${join(folder, "data")}`];
  await promisify(execFile)(program, [...common, "--initialize-insecure"]);
  const statements = [
    "create database shop;",
    "create table shop.writes (id int);",
    `create user shop identified by '${password}';`,
    "grant all on shop.* to shop;",
  ];
  writeFileSync(setUp, statements.join("\n"));
  const flags = ["--skip-networking", "--mysqlx=OFF", `--socket=${socketPath}`, `--init-file=${setUp}`];
  const server = spawn(program, [...common, ...flags], { stdio: ["ignore", "ignore", "pipe"] });
  const exited = once(server, "exit");
  let log = "";
  await new Promise<void>((resolve, reject) => {
    server.once("exit", () => reject(new Error(`MySQL did not start:\n${log}`)));
    server.stderr.on("data", (chunk) => {
      log += String(chunk);
      if (log.includes("ready for connections")) resolve();
    });
  });
  async function stop(): Promise<void> {
    server.kill("SIGKILL");
    await exited;
  }
  return { options: { socketPath, user: "shop", database: "shop" }, stop };
}
