/** The demo's runs for the run view: recordings that are transcribed, approved and published, and an AI agent. */

import { type Engine, type Handler, Limiter, Queue, UnrecoverableError, Worker } from "../../index.ts";

const MEETING_EVERY_MS = 120_000;

/** The transcriber rejects a `corrupt` recording, and the CDN of an `offline` customer is down. */
interface Meeting {
  readonly chunks: number;
  readonly fate?: "corrupt" | "offline";
}

function handlersOf(connection: Engine) {
  const { clock, random } = connection.ports;
  const work = <Result = undefined>(ms: number, result?: Result) =>
    new Promise<Result | undefined>((resolve) =>
      clock.after(Math.round(ms * (0.7 + 0.6 * random())), () => resolve(result)),
    );
  const transcriber = new Limiter("transcriber", { concurrency: 5, connection });
  const publish: Handler = async (job, context) => {
    const { step } = context;
    const { chunks, fate } = job.data as Meeting;
    await step.run("reserve-storage", () => work(450, { gigabytes: 4 }), { undo: () => work(400) });
    await step.run("charge", () => work(800, { payment: `pay_${job.id.slice(-6)}` }), { undo: () => work(700) });
    const transcribe = async (chunk: number, attempt: number) => {
      await work(1600);
      if (fate === "corrupt" && chunk === 7 && attempt > 1) throw new UnrecoverableError("The audio is corrupt");
      if ((chunk === 7 && attempt < 3) || (chunk === 26 && attempt < 2))
        throw new Error("The transcriber returned 503", { cause: new Error("No GPU is free") });
      return { words: 400 + chunk, language: "en" };
    };
    await Promise.all(
      Array.from({ length: chunks }, (_, chunk) =>
        step.run(`chunk-${chunk}`, ({ attempt }) => transcriber.run(context, () => transcribe(chunk, attempt))),
      ),
    );
    await step.call("highlights", { queueName: "media", name: "cut-highlights", data: {} });
    await step.race("approval", {
      owner: (own) => own.wait("decision"),
      expiry: (own) => own.sleep("expire", "7d"),
    });
    const upload = async () => {
      await work(5000);
      if (fate === "offline") throw Object.assign(new Error("The CDN did not respond"), { code: "ETIMEDOUT" });
      return { url: "https://video.example.com/all-hands" };
    };
    await step.run("publish", upload, { commit: true, undo: () => work(600) });
    await step.add("notify-team", { queueName: "media", name: "announce", data: {} });
  };
  const cut: Handler = async (_, { step }) => {
    await step.run("pick-clips", () => work(1300, { clips: 6 }));
    await Promise.all([step.run("encode", () => work(3600)), step.run("subtitles", () => work(2000))]);
  };
  const answer: Handler = async (_, { step }) => {
    for (const [at, tool] of ["search", "read", "search", "quote"].entries()) {
      await step.run(`think-${at + 1}`, () => work(2200, { tool }));
      await step.run(`${tool}-${at + 1}`, () => work(900, { passages: 3 }));
    }
    return await step.run("reply", () => work(3000, "The launch moved to March."));
  };
  return {
    meetings: { "publish-meeting": publish, "answer-question": answer },
    media: { "cut-highlights": cut, announce: () => work(300) },
  };
}

/** Starts the workers, and the runs that go on to wait for a decision. Returns a function that starts the others. */
export async function startStudio(connection: Engine): Promise<() => Promise<void>> {
  const { clock } = connection.ports;
  const handlers = handlersOf(connection);
  const workflows = { "publish-meeting": {} };
  const options = { connection, concurrency: 6, attempts: 3, backoff: "2s", heartbeatInterval: "8s" } as const;
  const meetings = new Queue("meetings", { connection });
  for (const queue of [meetings, new Queue("media", { connection })])
    await queue.setRetention({ removeOnComplete: 200 });
  new Worker("meetings", handlers.meetings, { ...options, workflows }).on("error", () => {});
  new Worker("media", handlers.media, options).on("error", () => {});

  const add = (jobId: string, meeting: Meeting) => meetings.add("publish-meeting", meeting, { jobId });
  const approve = (jobId: string) => meetings.send(jobId, "decision", { approved: true, by: "ada" });
  const repeat = async (week: number) => {
    clock.after(MEETING_EVERY_MS, () => void repeat(week + 1));
    if ((await meetings.count()) > 50) return;
    await add(`stand-up-${week}`, { chunks: 60 });
    await approve(`stand-up-${week}`);
  };
  await add("all-hands", { chunks: 40 });
  clock.after(40_000, () => void add("retrospective", { chunks: 6 }));
  return async () => {
    await approve("all-hands");
    await add("board-meeting", { chunks: 12, fate: "corrupt" });
    await meetings.add("answer-question", { question: "When is the launch?" }, { jobId: "launch-date" });
    clock.after(30_000, () => void add("keynote", { chunks: 4, fate: "offline" }).then(() => approve("keynote")));
    // An operator tries too early.
    clock.after(200_000, () => void meetings.retry("keynote"));
    clock.after(MEETING_EVERY_MS * 2.4, () => void repeat(1));
  };
}
