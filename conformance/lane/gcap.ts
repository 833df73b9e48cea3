/** Scenarios for backlog caps. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { TenantScene } from "../tenant-scene.ts";

/** The most lanes that can have one kind of setting. */
const SETTINGS_MAX = 100_000;

export const gcapScenarios: readonly ScenarioDraft[] = [
  {
    name: "backlog_lane",
    contract: "Each job that its lane has no room for is rejected, and the others are stored.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.set({ lanes: { maxWaiting: 1 } });
      await t.lanes.maxWaiting(t.queue, "own", 2);
      await t.lanes.maxWaiting(t.queue, "free", false);
      const { ids, exceptions } = await scene.add("a", "a", "own", "own", "own", "free", "free");
      same(exceptions, [1, [5, "lane"], 4, [5, "lane"]], "the exceptions");
      same(await t.exists(t.row(ids[1] ?? "")), false, "whether a rejected job is stored");
      same(await t.act("ADMIT", ["g", "1", ids[0] ?? "", "p", "a"]), [0, [0, "pending"]], "the reply for a duplicate");
    },
  },
  {
    name: "backlog_delayed",
    contract:
      "A delayed job takes room in its lane until it leaves the schedule, and a full lane accepts no moved job.",
    async run(t) {
      await new TenantScene(t).set({ lanes: { maxWaiting: 1 } });
      await t.act("GORDER", ["ordered", "on"]);
      const rows = ["a", "a", "ordered", "ordered"].flatMap((lane) => [t.id(), "p", lane, "3600000"]);
      same(await t.act("ADMIT", ["gi", "4", ...rows]), [1, [5, "lane"], 3, [5, "lane"]], "the exceptions");
      const id = t.id();
      same(await t.act("ADMIT", ["g", "2", t.id(), "p", "a", id, "p", "b"]), [0, [5, "lane"]], "those of a later call");
      const keys = [
        t.row(id),
        ...["g:a:pending", "ring", "paused", "glimit", "gactive", "wake"].map((type) => t.key(type)),
      ];
      same(await t.rejection("GREASSIGN", [...keys, t.base], [id, "a"]), "EMQBACKLOG no room in lane a", "the error");
      await t.jobs.removeJob(t.queue, rows[0] ?? "");
      same(await t.lanes.reassign(t.queue, id, "a"), "reassigned", "the move after the removal");
    },
  },
  {
    name: "backlog_queue",
    contract: "The queue's cap counts pending and scheduled jobs in all lanes, and never rejects a retry.",
    async run(t) {
      const scene = new TenantScene(t);
      await scene.add("a");
      await t.act("ADMIT", ["i", "1", t.id(), "p", "3600000"]);
      await scene.set({ maxWaiting: 3 });
      same((await scene.add("b", "c")).exceptions, [1, [5, "queue"]], "the exceptions at the cap");
      const [job] = await scene.turn(1);
      same((await scene.add("c")).exceptions, [], "the exceptions after a claim");
      await scene.turn(0, "f", "1", job?.id ?? "", "1", "3600000", "5", "no");
      same(await t.field(job?.id ?? "", "state"), "scheduled", "the state of a job that fails at the cap");
    },
  },
  {
    name: "backlog_named",
    contract: "A row that is deduplicated is not rejected, and a rejected row takes no name.",
    async run(t) {
      await new TenantScene(t).set({ maxWaiting: 1 });
      const [first, second, third] = t.ids(3);
      const rows = [first, "p", "x", second, "p", "x", third, "p", "y"];
      same(await t.act("ADMIT", ["d", "3", ...rows]), [1, [2, first, "pending"], 2, [5, "queue"]], "the exceptions");
      same(await t.exists(t.key("de:y")), false, "whether the rejected row's name is taken");
    },
  },
  {
    name: "backlog_flow",
    contract: "A flow is not stored unless there is room for every child.",
    async run(t) {
      const scene = new TenantScene(t);
      const [parent, one, two] = t.ids(3);
      const keys = [t.row(parent), t.key("pending"), t.base, t.row(one), t.row(two)];
      const args = ["", parent, "p", "2", "fp", "g", one, "p", "a", "fp", "g", two, "p", "a"];
      await scene.set({ lanes: { maxWaiting: 1 } });
      same(await t.rejection("FLOW", keys, args), "EMQBACKLOG no room in lane a", "the error for a full lane");
      await scene.set({ lanes: null, maxWaiting: 1 });
      same(await t.rejection("FLOW", keys, args), "EMQBACKLOG the queue is full", "the error for a full queue");
      same(await t.exists(t.row(parent)), false, "whether the parent is stored");
    },
  },
  {
    name: "backlog_scheduler",
    contract:
      "At a cap, an occurrence passes if its scheduler's jobs have finished, and is otherwise skipped with the " +
      "reason `backlog`. A manual run is rejected.",
    async run(t) {
      await t.enqueued();
      await new TenantScene(t).set({ maxWaiting: 1 });
      const firstAtMs = (await t.port.serverNow()) - 10;
      await t.repeats.put(t.queue, "s", { everyMs: 3_600_000, template: "p", firstAtMs, pairs: ["name", "n"] });
      const [first, id, manual] = t.ids(3);
      const keys = (job: string) => [t.key("cron"), t.key("cron:s"), t.row(job), t.base];
      const [due, next] = [String(firstAtMs), String(firstAtMs + 1)];
      same(await t.engine.act("FIRE", keys(first), ["s", first, due, next]), 1, "the reply without an unfinished job");
      same(await t.engine.act("FIRE", keys(id), ["s", id, next, ""]), 2, "the reply with one");
      same(await t.command("HMGET", t.key("cron:s"), "skipped", "skip_why"), ["1", "backlog"], "the record");
      same(await t.rejection("FIRENOW", keys(manual), ["s", manual]), "EMQBACKLOG the queue is full", "the error");
      const scene = new TenantScene(t);
      await scene.set({ maxWaiting: null, lanes: { maxWaiting: 1 } });
      await scene.add("a");
      await t.command("HSET", t.key("cron:s"), "group", "a");
      same(
        await t.rejection("FIRENOW", keys(manual), ["s", manual]),
        "EMQBACKLOG no room in lane a",
        "the lane's error",
      );
    },
  },
  {
    name: "backlog_settings_full",
    contract: "At most 100,000 lanes have a cap of their own.",
    async run(t) {
      for (let from = 0; from < SETTINGS_MAX; from += 2000) {
        const pairs = Array.from({ length: 2000 }, (_, at) => [`l${from + at}`, "1"]);
        await t.command("HSET", t.key("gcap"), ...pairs.flat());
      }
      same(await t.rejectionOf("GCAP", ["new", "1"]), "EMQFULL settings of lanes", "the error");
      same(await t.act("GCAP", ["l7", "2"]), 1, "the reply for a lane that has a cap");
      await t.command("UNLINK", t.key("gcap"));
    },
  },
];
