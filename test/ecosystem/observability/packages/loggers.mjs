/** Makes a listener throw. The argument names the logger, or is the path of a module that exports one. */

import { Queue, Worker } from "echomq";
import pino from "pino";
import winston from "winston";

const LOGGERS = {
  console: () => console,
  pino: () => pino(),
  winston: () => winston.createLogger({ transports: [new winston.transports.Console()] }),
};
const logger = LOGGERS[process.argv[2]]?.() ?? (await import(process.argv[2])).logger;
const options = { connection: "memory:", logger };
const worker = new Worker("mail", () => {}, options).on("completed", () => {
  throw new Error("no receipt", { cause: new Error("the table is missing") });
});
const queue = new Queue("mail", options);
await queue.addAndWait("send", {});
await Promise.all([worker.close(), queue.close()]);
