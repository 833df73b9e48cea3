/**
 * Plays each of the guarantee checker's programs twice, without history and with it. Virtual time makes a program
 * repeatable, so handlers and callers must see exactly the same. The first run also says which rows the second must
 * have.
 */

import type * as Api from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { applyRules } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";
import { driveUntilEnd, memoryTarget, type Store } from "../../runner/target.ts";
import { programFor } from "../checker.ts";
import { type History, historyText } from "../history.ts";
import { play } from "../player.ts";
import { type Program, programText, QUEUES } from "../program.ts";
import { smallerPrograms } from "../shrinker.ts";
import { Database, engineWith, type Row } from "./database.ts";
import { Witness, type Witnessed } from "./witness.ts";

export interface Site {
  readonly build: Build;
  /** Plants a fault once history is on. */
  readonly plant?: (database: Database) => unknown;
}

interface Twin {
  readonly history: History;
  readonly endings: readonly Witnessed[];
  readonly rows: readonly Row[];
}

type Twins = readonly [without: Twin, recorded: Twin];

/** Both runs start this long after the clock, so that turning history on takes none of their time. */
const START_MS = 1000;

const KINDS: Readonly<Record<string, RegExp>> = { completed: /^completed$/, dead: /^(?:dead|cancelled|expired)$/ };

async function playTwin(program: Program, { build, plant }: Site, hasHistory: boolean): Promise<Twin> {
  const { api, testing } = build;
  const { seed } = program;
  const ports = testing.createTestPorts({ seed });
  const { clock } = ports;
  const store = new testing.EmbeddedEngine({ ports });
  const witness = new Witness(store);
  // Archivers draw from their own random numbers, so that the program's IDs stay the same.
  const { random } = testing.createTestPorts({ seed: -seed });
  const database = new Database(api, engineWith(store, { ports: { ...ports, random } }));
  const definitions = QUEUES.map((name) => api.defineQueue(name, { jobs: { any: {} }, history: { age: "400d" } }));
  const queues = hasHistory ? (definitions as Api.QueueDefinition[]) : [];
  const startAt = clock.now() + START_MS;
  await driveUntilEnd(clock, database.open(queues));
  if (hasHistory) await plant?.(database);
  await clock.advance(startAt - clock.now());

  const archivers: Api.Archiver[] = [];
  const startArchivers = () => queues.map((queue) => new api.Archiver(queue, { connection: database.engine }));
  const { oneOf, ms } = new Draw(seed, program.unitMs);
  const lateMs = oneOf(0, ms(1, 60), undefined);
  const late = lateMs === undefined ? undefined : clock.after(lateMs, () => archivers.push(...startArchivers()));
  const drive = (work: Promise<unknown>) => driveUntilEnd(clock, work);
  const open = (): Store => ({ engine: witness.engine, prefix: "", now: () => clock.now(), drive });
  const history = await play(program, { ...memoryTarget(build), open });
  late?.cancel();
  await drive(Promise.all([...archivers.map((each) => each.close()), ...queues.map((each) => database.flush(each))]));
  await store.close();
  return { history, endings: witness.endings, rows: hasHistory ? database.rows() : [] };
}

function* historyChangesNothing([without, recorded]: Twins): Iterable<string> {
  const [before, after] = [linesOf(without), linesOf(recorded)];
  const at = before.findIndex((line, index) => line !== after[index]);
  if (at >= 0) yield `${before[at]} has become ${after[at]}`;
}

/** All that was seen, without the random prefix that a handler gives the names of its runs. */
function linesOf({ history: { events }, endings }: Twin): string[] {
  const prefixes = new Set(events.flatMap((event) => (event.type === "start" ? event.run.slice(0, 8) : [])));
  const text = [...events, ...endings, "the end"].map((part) => JSON.stringify(part)).join("\n");
  return [...prefixes].reduce((rest, prefix) => rest.replaceAll(prefix, "run"), text).split("\n");
}

function* everyEndingHasItsRow([{ endings, history }, { rows }]: Twins): Iterable<string> {
  const [witnessed, recorded] = [Map.groupBy(endings, ({ id }) => id), Map.groupBy(rows, ({ id }) => id)];
  for (const id of new Set([...witnessed.keys(), ...recorded.keys()])) {
    const [own = [], ownRows = []] = [witnessed.get(id), recorded.get(id)];
    const kinds = ownRows.map(({ ending }) => ending);
    const fits = ({ queue, state, data, result }: Witnessed, at: number) => {
      const row = ownRows[at]!;
      const isSame = row.queue === queue && row.data === data && (result === null || row.result === result);
      return isSame && KINDS[state]?.test(row.ending) !== false;
    };
    if (own.length !== ownRows.length || !own.every(fits))
      yield `${id} has ended as ${JSON.stringify(own)}, but has ${JSON.stringify(ownRows, ["ending", "data", "result"])}`;
    // The witness cannot tell how a job has ended that is deleted at once. Its workers can.
    const count = (type: string) =>
      history.events.filter((event) => event.type === type && "id" in event && event.id === id);
    for (const [state, kind] of Object.entries(KINDS))
      if (kinds.filter((each) => kind.test(each)).length < count(state).length)
        yield `workers have reported ${id} as ${state} ${count(state).length} times, but its rows are [${kinds.join()}]`;
  }
}

/** Its situations are the kinds of row. */
export const twins = runnerOf<Program, Twins, Site>({
  generate: (seed, { build }) => programFor(memoryTarget(build), seed),
  play: async (program, site) => [await playTwin(program, site, false), await playTwin(program, site, true)],
  judge: (_, both) => applyRules({ historyChangesNothing, everyEndingHasItsRow }, both),
  situations: (_, [, { rows }]) => rows.map(({ ending }) => ending),
  shrinking: { smaller: smallerPrograms, triesMax: () => 150 },
  programText,
  historyText: ([, { history }]) => historyText(history),
});
