/**
 * The dashboard with 1,000 queues, a million jobs and 10,000 lanes, and its view of large runs, in Chromium.
 *
 * Usage: node bench/suite/dashboard.mjs [SCALE], where 0.1 is a tenth of that size, and `runs` measures only the run
 * view. ECHOMQ_CHROMIUM names the browser.
 * To seed only once, set ECHOMQ_BENCH_DATA to an existing folder, which then keeps a snapshot.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { availableParallelism, setPriority } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";
import { connect, Queue, Worker } from "../../dist/index.js";
import { startBenchServer } from "../bench-server.mjs";

const hasOnlyRuns = process.argv[2] === "runs";
const scale = hasOnlyRuns ? 0 : Number(process.argv[2] ?? 1);
const [QUEUES, JOBS, LANES] = [1000, 1_000_000, 10_000].map((size) => Math.ceil(size * scale));
const BIG = "queue-0";
const DATA = process.env.ECHOMQ_BENCH_DATA;
const CLI = fileURLToPath(new URL("../../dist/cli/main.js", import.meta.url));
const STARTS = 3;
const RUN_STEPS = [2000, 25_000];

/** A whole number of overview passes at full size. */
const WATCH_MS = 12_000;

/** Half of the jobs are in the lanes of one queue. One more job has 16 MiB. */
async function fill(connection) {
  for (let at = 0; at < QUEUES; at++) {
    const queue = new Queue(`queue-${at}`, { connection });
    for (let left = JOBS / 2 / QUEUES + (at === 0 ? JOBS / 2 : 0); left > 0; left -= 5000) {
      await queue.addBulk(
        Array.from({ length: Math.min(left, 5000) }, (_, n) => ({
          name: "job",
          data: { n },
          opts: at === 0 ? { lane: `lane-${(left - n) % LANES}` } : {},
        })),
      );
    }
    await queue.close();
  }
  const queue = new Queue("queue-1", { connection });
  await queue.add("large", "x".repeat(2 ** 24 - 2), { sizeLimit: 2 ** 24 });
  await queue.close();
}

async function read(url, name, input = {}) {
  const response = await fetch(`${url}_api/${name}?input=${encodeURIComponent(JSON.stringify(input))}`);
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

/** Runs `echomq dashboard` in a new process. */
async function withDashboard(work) {
  const args = [CLI, "dashboard", "--url", server.url, "--port", "0", "--json"];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  try {
    const [line] = await Promise.race([once(child.stdout, "data"), exited]);
    return await work(JSON.parse(line).url);
  } finally {
    child.kill();
    await exited;
  }
}

/** Runs in the page. Records when queues first appear, when the totals are complete, and the longest task. */
function observePage() {
  const seen = { longestMs: 0 };
  globalThis.seen = seen;
  new MutationObserver(() => {
    if (!document.querySelector("[data-row]")) return;
    const isComplete = !document.querySelector(".stat").textContent.includes("~");
    // The timer runs after the frame has been drawn.
    requestAnimationFrame(() =>
      setTimeout(() => {
        seen.firstMs ??= performance.now();
        if (isComplete) seen.completeMs ??= performance.now();
      }),
    );
  }).observe(document, { childList: true, subtree: true, characterData: true });
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) seen.longestMs = Math.max(seen.longestMs, duration);
  }).observe({ type: "longtask" });
}

/** Each dashboard has its own port, so the browser has nothing cached. */
async function firstView(url) {
  await engine.command(["UNLINK", `emq:{${BIG}}:gindex:depths`, `emq:{${BIG}}:gindex:names`]);
  await page.goto(url, { waitUntil: "commit" });
  while (!(await page.evaluate("seen.completeMs"))) await sleep(500);
  const seen = await page.evaluate("seen");
  const { totals } = await read(url, "overview");
  if (totals.pending !== JOBS + 1) throw new Error(`The overview counts ${totals.pending} jobs.`);
  await page.goto("about:blank");
  return seen;
}

/** Runs its steps in batches of 100, and one in 200 fails once. The last step waits for an approval. */
async function transcribe({ data: { steps } }, { step }) {
  const part = (n) =>
    step.run(`chunk-${n}`, async ({ attempt }) => {
      await sleep(n % 20);
      if (n % 200 === 7 && attempt === 1) throw new Error("The transcriber returned 503");
      return { words: n };
    });
  for (let at = 0; at < steps - 1; at += 100)
    await Promise.all(Array.from({ length: Math.min(100, steps - 1 - at) }, (_each, n) => part(at + n)));
  await step.wait("approval");
}

/** Runs a worker until the job has this state. */
async function runUntil(queue, id, state) {
  const worker = new Worker(queue.name, transcribe, {
    connection: engine,
    attempts: 2,
    backoff: 0,
    removeOnComplete: false,
  });
  worker.on("attempt-failed", () => {});
  while ((await queue.getState(id)) !== state) await sleep(200);
  await worker.close();
}

/** Runs in the page. Follows a link, and resolves with the time until the run's rows have been drawn. */
function timeToOpen(link) {
  const startedAt = performance.now();
  location.hash = link;
  return new Promise((resolve) => {
    new MutationObserver(() => {
      if (document.querySelector(".run-paths path"))
        requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - startedAt)));
    }).observe(document, { childList: true, subtree: true });
  });
}

/** Opens a run from its queue's list. Every start has a new dashboard, which has not read the steps yet. */
async function timesToOpen(id, { state, steps }) {
  const open = async (url) => {
    await page.goto(`${url}#/jobs?queue=runs&state=${state}`);
    await page.locator("[data-row]").first().waitFor();
    const ms = await page.evaluate(timeToOpen, `#/job?queue=runs&id=${id}`);
    const headline = await page.locator(".run .card-head").textContent();
    if (!headline.includes(`${steps} steps`)) throw new Error(`The page says: ${headline}`);
    await page.goto("about:blank");
    return ms;
  };
  const times = [];
  while (times.length < STARTS) times.push(await withDashboard(open));
  return spread(times);
}

/** A waiting run costs more than a finished one, because its page also explains what it waits for. */
async function runViews() {
  const queue = new Queue("runs", { connection: engine });
  const rows = [];
  for (const count of RUN_STEPS) {
    const steps = count.toLocaleString("en");
    const { id } = await queue.add("transcribe", { steps: count });
    await runUntil(queue, id, "scheduled");
    rows.push([`Opening a waiting run of ${steps} steps`, await timesToOpen(id, { state: "scheduled", steps })]);
    await queue.send(id, "approval");
    await runUntil(queue, id, "completed");
    rows.push([`Opening a completed run of ${steps} steps`, await timesToOpen(id, { state: "completed", steps })]);
  }
  await queue.pause();
  await queue.obliterate();
  await queue.close();
  return rows;
}

function spread(values) {
  const sorted = values.map(Math.round).sort((a, b) => a - b);
  return `${sorted[sorted.length >> 1]} ms (${sorted[0]} to ${sorted.at(-1)})`;
}

async function slowestCall() {
  const logged = await engine.command(["SLOWLOG", "GET", "-1"]);
  // The log starts with this benchmark's own reset, which is slow if it has freed many entries.
  const calls = logged.filter(([, , , [command]]) => command !== "SLOWLOG").sort((a, b) => b[2] - a[2]);
  const [slowest] = calls;
  // Shows whether the slowest call is typical of its command or a pause of the machine.
  for (const [, , micros, parts] of calls.slice(0, 8)) console.error(`${micros} us: ${parts.slice(0, 4).join(" ")}`);
  await engine.command(["SLOWLOG", "RESET"]);
  return slowest ? `${(slowest[2] / 1000).toFixed(1)} ms (${slowest[3][0]})` : "under 0.5 ms";
}

async function browse(url) {
  for (const name of ["workers", "failures", "flows", "schedulers", "streams"]) await read(url, name);
  for (const name of ["queue", "lanes"]) await read(url, name, { queue: BIG });
  await read(url, "stats", { queue: BIG, last: "7d" });
  await read(url, "jobs", { queue: BIG, payload: "no match" });
  await read(url, "job", { queue: BIG, id: (await read(url, "jobs", { queue: BIG })).jobs[0].id });
  await read(url, "doctor", { queue: "queue-2" });
  const action = { queue: BIG, state: "pending", change: "remove" };
  const { until } = await read(url, "count", action);
  const removal = await fetch(`${url}_api/bulk`, {
    method: "POST",
    headers: { "Content-Type": "application/vnd.echomq+json" },
    body: JSON.stringify({ ...action, until: { ...until, jobs: until.jobs.slice(0, 200) } }),
  });
  if (!removal.ok) throw new Error(await removal.text());
  const [{ id }] = (await read(url, "jobs", { queue: "queue-1", name: "large" })).jobs;
  await page.goto(`${url}#/job?queue=queue-1&id=${id}`);
  await page.getByText("Show preview").waitFor();
  const rows = [["Slowest server call: every view, a search and a bulk removal", await slowestCall()]];
  await page.evaluate("seen.longestMs = 0");
  await page.getByText("Show preview").click();
  await page.getByText("truncated").waitFor();
  await sleep(300);
  rows.push([
    "16 MiB payload, previewed on request: longest browser task",
    `${(await page.evaluate("seen.longestMs")) || "under 50"} ms`,
  ]);
  rows.push(["16 MiB payload, previewed on request: server call", await slowestCall()]);
  await page.close();
  return rows;
}

/** Viewers arrive spread over one polling interval and watch the big queue's job list. Counting starts after that. */
async function commandsFor(url, viewers) {
  const done = new AbortController();
  const poll = async (name, input, delayMs) => {
    // Like the page, waits between a response and the next request.
    for (await sleep(delayMs); !done.signal.aborted; await sleep(2000)) await read(url, name, input);
  };
  const polls = Array.from({ length: viewers }, (_, at) => (at * 2000) / viewers).flatMap((delayMs) => [
    poll("overview", {}, delayMs),
    poll("queue", { queue: BIG }, delayMs),
    poll("jobs", { queue: BIG }, delayMs),
  ]);
  await sleep(3500);
  await engine.command(["CONFIG", "RESETSTAT"]);
  await sleep(WATCH_MS);
  const stats = await engine.command(["INFO", "stats"]);
  done.abort();
  await Promise.all(polls);
  return Number(/total_commands_processed:(\d+)/.exec(stats)[1]);
}

/** Prints the whole table, which includes the rows `runs`. */
async function measureAtScale(runs) {
  if (Number(await engine.command(["DBSIZE"])) < JOBS) {
    await fill(engine);
    if (DATA) await server.command("SAVE");
  }
  await page.addInitScript(observePage);
  await engine.command(["SLOWLOG", "RESET"]);
  const starts = [];
  while (starts.length < STARTS) starts.push(await withDashboard(firstView));
  const rows = [
    [
      `${QUEUES} queues, ${JOBS} jobs, ${LANES} lanes`.replaceAll(/\d+/g, (n) => Number(n).toLocaleString("en")),
      "Result",
    ],
    ["---", "---:"],
    ["First view", spread(starts.map(({ firstMs }) => firstMs))],
    ["Totals of all queues", spread(starts.map(({ completeMs }) => completeMs))],
    ...(await withDashboard(browse)),
    ...runs,
  ];
  for (const row of rows) console.log(`| ${row.join(" | ")} |`);
  const one = await withDashboard((url) => commandsFor(url, 1));
  const fifty = await withDashboard((url) => commandsFor(url, 50));
  console.log(`| Server commands for 50 viewers of one page, relative to 1 viewer | ${(fifty / one).toFixed(2)} |

Load times are the median and range of ${STARTS} cold starts: a new dashboard process, no browser cache and no
lane index. The server (${server.version}), the dashboard and Chromium share ${availableParallelism()} cores,
and the server has scheduling priority.`);
}

const slowLog = ["--slowlog-log-slower-than", "500", "--slowlog-max-len", "10000"];
const server = await startBenchServer([...slowLog, ...(DATA ? ["--dir", DATA, "--dbfilename", `${JOBS}.rdb`] : [])]);
// The slow log measures elapsed time, so the browser and the dashboard must not take the server's core mid-call.
setPriority(19);
const browser = await chromium.launch({ executablePath: process.env.ECHOMQ_CHROMIUM ?? "/usr/bin/chromium" });
const page = await browser.newPage();
const lease = connect(server.url);
const { engine } = lease;
try {
  const runs = await runViews();
  if (hasOnlyRuns) for (const row of runs) console.log(`| ${row.join(" | ")} |`);
  else await measureAtScale(runs);
} finally {
  await browser.close();
  await lease.release();
  await server.stop();
}
