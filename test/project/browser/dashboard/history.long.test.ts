/** History in the dashboard, on the embedded engine. `places.long.test.ts` plays the same scenes elsewhere. */

import { describe } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { playHistory } from "./history-scenes.ts";
import { useBrowser } from "./site.ts";

describe.skipIf(whyNoChromium())(withReason("history in the dashboard", whyNoChromium()), () => {
  playHistory({ name: "embedded", newPage: useBrowser() });
});
