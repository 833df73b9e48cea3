/** The tests that `npm run test:fast` chooses first in this repository. */

import { expect, it } from "vitest";
import { nearestTests } from "../../../tools/test/nearest-tests.ts";
import { root } from "../../project/tidy/repository.ts";

it.each([
  ["src/transition/job/cancel.ts", "test/servers/conformance/embedded.test.ts"],
  ["src/transition/job/cancel.ts", "test/unit/transition/batch-shortcuts.prop.test.ts"],
  ["src/transition/logic/finish/result-link.ts", "test/unit/features/job/reused-job-id.test.ts"],
  ["conformance/runner.ts", "test/servers/conformance/runner.test.ts"],
  ["src/integrations/bullmq/index.ts", "test/ecosystem/bullmq/embedded.test.ts"],
  ["src/features/queue/queue.ts", "test/unit/features/queue/queue.test.ts"],
])("%s starts with %s", (source, test) => {
  expect(nearestTests(root, [])(source)[0]).toContain(test);
});
