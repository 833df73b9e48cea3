import { Queue, Worker } from "echomq";
import { print, runEverywhere } from "./run-job.cjs";

void runEverywhere({ Queue, Worker }).then(print);
