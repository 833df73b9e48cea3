/** Streams of records. */

import { everyJob, onePerCallMore, passes, shows, stores } from "../checks.mjs";
import { addressOf, QUEUE, range } from "../scene.mjs";

const STREAM = "paid";

const recordOf = (at) => ({ to: addressOf(at) });
const length = ({ stream }) => stream.length();

function empty(scene) {
  scene.stream = scene.keep(new scene.library.EventStream(QUEUE, STREAM, scene.options));
}

async function filled(scene) {
  empty(scene);
  await scene.stream.appendBatch(range(scene.size, recordOf));
}

const USUAL = { of: "records", sizes: [100, 1000], given: filled };
const READ = { ...USUAL, isPerItem: true, check: passes((records, { size }) => records.length === size) };

export const STREAM_ROWS = {
  "EventStream.append": {
    ...USUAL,
    echomq: ({ stream }, at) => stream.append(recordOf(at)),
    check: stores(length, onePerCallMore),
  },
  "EventStream.appendBatch": {
    ...USUAL,
    isPerItem: true,
    given: empty,
    echomq: ({ stream, size }) => stream.appendBatch(range(size, recordOf)),
    check: stores(length, everyJob),
  },
  "EventStream.read": {
    ...READ,
    echomq: ({ stream, size }) => stream.read({ count: size }),
    cli: ({ size }) => ["stream", "read", QUEUE, STREAM, "--count", String(size)],
    check: shows(({ size }) => addressOf(size - 1)),
  },
  "EventStream.trim": {
    ...USUAL,
    isPerItem: true,
    echomq: ({ stream }) => stream.trim({ maxLength: 1 }),
    cli: () => ["stream", "trim", QUEUE, STREAM, "--keep", "1"],
    check: stores(length, 1),
  },
  "EventStream.tail": {
    ...READ,
    async echomq({ stream, size }) {
      const records = [];
      for await (const record of stream.tail({ from: "start" })) if (records.push(record) === size) break;
      return records;
    },
  },
  StreamConsumer: {
    ...READ,
    async echomq(scene) {
      const records = [];
      const options = { ...scene.options, group: "receipts", from: "start" };
      await new Promise((resolve) => {
        const handler = (record) => void (records.push(record) === scene.size && resolve());
        scene.keep(new scene.library.StreamConsumer(QUEUE, STREAM, handler, options));
      });
      return records;
    },
  },
};
