/** Samples teach definitions. A queue by name has other defaults, so a copied sample would contradict its page. */

import { expect, it } from "vitest";
import { hits, readText, trackedFiles } from "../tidy/repository.ts";

const TEACHING = /^docs\/(?:(?:guide|recipes)\/.+|start\/getting-started)\.md$/;
const ABOUT_NAMES = ["docs/guide/queues-by-name.md", "docs/guide/bullmq-backend.md"];

const OPENS = /new (?:Queue|Worker|BatchWorker|QueueEvents|Scheduler|FlowRelay)|world\.(?:queue|worker|batchWorker)/;
/** A string literal as the queue of a class, of the test world or of a flow's job. */
const BY_NAME = new RegExp(`(?:(?:${OPENS.source})(?:<.*>)?\\(\\[?|queueName: )["'\`]`);

const namesIn = (page: string) => hits(page, readText(page), BY_NAME);

it("no guide or recipe opens a queue by name", () => {
  const pages = trackedFiles().filter((path) => TEACHING.test(path) && !ABOUT_NAMES.includes(path));
  expect(pages.flatMap(namesIn)).toEqual([]);
});

it.each(ABOUT_NAMES)("%s needs its exception", (page) => {
  expect(namesIn(page)).not.toEqual([]);
});
