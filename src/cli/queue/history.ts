/** `echomq erase-history` and `echomq set-history`. Neither can be undone, so both ask first. */

import { Argument, Option } from "commander";
import type { HistorySubject } from "../../features/history/history-erasure.ts";
import { quote } from "../../protocol/quote.ts";
import { CliError } from "../cli-error.ts";
import { defineQueueCommand } from "../connection/define-command.ts";
import { type QueueCall, type ServerOptions, withQueue, writeOutput } from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { assertCanConfirm, isConfirmed, YES_OPTION } from "../terminal/confirm.ts";
import { jobCount, printable } from "../terminal/printable.ts";

interface Confirming extends ServerOptions {
  readonly yes?: boolean;
}

const SUBJECTS = ["tag", "lane", "id"] as const;

const QUESTIONS = {
  attach: "Give this server the database's history of",
  off: "Stop recording, and drop the endings that cannot be saved, of",
} as const;

export const eraseHistoryCommand = defineQueueCommand<Confirming & Partial<Record<"tag" | "lane" | "id", string>>>({
  name: "erase-history",
  summary: "erase jobs from history",
  description:
    "Erase every ending of the jobs with a tag, a lane or an ID, after confirmation. " +
    "It does not change the queue, so remove those jobs from it first.",
  example: "erase-history mail --tag user:7",
  isReadonly: false,
  decrypts: true,
  usesHistory: true,
  mayBeAbsent: true,
  declare: (command) =>
    command
      .addOption(new Option("--tag <tag>", "exact tag").conflicts("id"))
      .addOption(new Option("--lane <name>", "exact lane name; with --tag, only that tag in this lane").conflicts("id"))
      .option("--id <id>", "job ID, or a jobId for all of its runs")
      .option(...YES_OPTION),
  async run(call) {
    const { queue, options } = call;
    const given = SUBJECTS.filter((name) => options[name] !== undefined);
    if (given.length === 0) throw new CliError("usage", "specify --tag, --lane or --id");
    const subject = Object.fromEntries(given.map((name) => [name, options[name]])) as HistorySubject;
    const whose = given.map((name) => `the ${name} ${quote(options[name])}`).join(" and ");
    if (!(await confirm(call, `Permanently erase the jobs with ${whose} from the history of`))) return;
    const erased = await withQueue(call, (core) => core.eraseHistory(subject));
    writeOutput(call, { queue, ...subject, erased }, `erased ${jobCount(erased)} from history\n`);
  },
});

export const setHistoryCommand = defineQueueCommand<Confirming>({
  name: "set-history",
  summary: "attach a queue's history, or turn it off",
  description:
    "With attach, link this server and this database after either was replaced; the former server is refused from " +
    "then on. With off, stop recording until a Node.js worker or an archiver with the definition starts, and drop " +
    "the waiting endings that cannot be saved. Both ask for confirmation, and leave a gap.",
  example: "set-history mail attach",
  isReadonly: false,
  usesHistory: true,
  mayBeAbsent: true,
  declare: (command) =>
    command.addArgument(new Argument("<change>", "what to do").choices(Object.keys(QUESTIONS))).option(...YES_OPTION),
  async run(call, change: keyof typeof QUESTIONS) {
    if (!(await confirm(call, QUESTIONS[change]))) return;
    await withQueue(call, (core) => core.setHistory(change));
    writeOutput(call, { queue: call.queue, change }, `history is ${change === "off" ? change : "attached"}\n`);
  },
});

/** Ends the question with the queue's name. Reports a refusal. */
async function confirm(call: QueueCall<Confirming>, question: string): Promise<boolean> {
  assertCanConfirm(call, "check the server and the database");
  if (call.options.yes === true || (await isConfirmed(call.host, printable(`${question} ${call.queue}?`)))) return true;
  call.host.out.write("nothing was changed\n");
  call.setExitCode(EXIT.failed);
  return false;
}
