import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";

const COMMAND = [fileURLToPath(new URL("../../../../dist/cli/main.js", import.meta.url)), "dashboard", "--port", "0"];

it("rejects a public address without a password", () => {
  // Without a URL, the command could not start listening even if this check were missing.
  const { status, stderr } = spawnSync(process.execPath, [...COMMAND, "--host", "0.0.0.0"], {
    env: {},
    encoding: "utf8",
  });
  expect(stderr).toContain("ECHOMQ_DASHBOARD_PASSWORD");
  expect(status).toBe(2);
});

it("serves the demo and its history on loopback, checks the password and stops on SIGTERM", async () => {
  const child = spawn(process.execPath, [...COMMAND, "--demo", "--json"], {
    env: { ECHOMQ_DASHBOARD_PASSWORD: "pä:ss" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const { url } = JSON.parse(String(await once(child.stdout, "data"))) as { url: string };
  expect(new URL(url).hostname).toBe("127.0.0.1");
  const get = (login: string, path = "workers") =>
    fetch(`${url}_api/${path}`, { headers: { Authorization: `Basic ${Buffer.from(login).toString("base64")}` } });
  expect([(await fetch(url)).status, (await get("operator:wrong")).status]).toEqual([401, 401]);
  expect(await (await get("operator:pä:ss")).json()).toMatchObject({ total: 10 });
  const search = encodeURIComponent(JSON.stringify({ queue: "invoices", lane: "store-osaka" }));
  const { jobs } = (await (await get("operator:pä:ss", `history?input=${search}`)).json()) as { jobs: object[] };
  expect(jobs.toReversed().slice(0, 6)).toMatchObject(
    ["completed", "completed", "completed", "completed", "dead", "completed"].map((state) => ({
      state,
      isFromHistory: true,
    })),
  );
  child.kill("SIGTERM");
  expect(await once(child, "exit")).toEqual([0, null]);
});
