/** A tenant in the dashboard, on the embedded engine. `places.long.test.ts` plays the same scenes elsewhere. */

import { describe } from "vitest";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { useBrowser } from "./site.ts";
import { playTenant } from "./tenant-scenes.ts";

describe.skipIf(whyNoChromium())(withReason("a tenant in the dashboard", whyNoChromium()), () => {
  playTenant({ name: "embedded", newPage: useBrowser() });
});
