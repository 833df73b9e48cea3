/** The pages for history and tenants work wherever a dashboard runs. */

import type { IncomingMessage } from "node:http";
import { describe, expect } from "vitest";
import { sentinelUrl } from "../../../support/server/fail-over.ts";
import { useCluster, useSentinel } from "../../../support/server/use-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { launchFirefox, whyNoFirefox } from "../firefox.ts";
import { playHistory } from "./history-scenes.ts";
import type { Place } from "./place.ts";
import { behindProxy, serve, useBrowser } from "./site.ts";
import { playTenant } from "./tenant-scenes.ts";

function play(place: Place): void {
  describe("history", () => playHistory(place));
  describe("a tenant", () => playTenant(place));
}

describe.skipIf(whyNoChromium())(withReason("in Chromium", whyNoChromium()), () => {
  const newPage = useBrowser();

  describe("behind a prefix and a sign-in", () =>
    play({
      name: "mounted",
      async newPage() {
        const page = await newPage();
        await page.context().addCookies([{ name: "user", value: "ada", url: "http://127.0.0.1" }]);
        return page;
      },
      async mount(dashboard) {
        const home = await behindProxy(await serve(dashboard));
        expect((await fetch(`${home}/_api/viewer`)).status).toBe(403);
        return home;
      },
      authorize: (_, native) => (native as IncomingMessage).headers.cookie === "user=ada" && { user: "ada" },
    }));

  describe("on Sentinel", () => {
    const set = useSentinel();
    play({ name: "sentinel", newPage, servers: () => ({ url: sentinelUrl(set()), primaries: [set().primary] }) });
  });

  describe("on a cluster", () => play({ name: "cluster", newPage, servers: useCluster({ hasReplicas: false }) }));
});

describe.skipIf(whyNoFirefox())(withReason("in Firefox", whyNoFirefox()), () => {
  play({ name: "firefox", newPage: useBrowser(launchFirefox) });
});
