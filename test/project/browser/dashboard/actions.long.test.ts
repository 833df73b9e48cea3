/** Every action of the dashboard applies once, and only to what its page showed. */

import type { IncomingMessage, RequestListener } from "node:http";
import type { Page } from "playwright-core";
import { beforeAll, describe } from "vitest";
import { PASSWORD, rulesWith } from "../../../servers/integration/connection/access-lines.ts";
import { useCluster, useServer } from "../../../support/server/use-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { whyNoChromium } from "../find-chromium.ts";
import { launchFirefox, whyNoFirefox } from "../firefox.ts";
import { playActions } from "./play-actions.ts";
import { behindProxy, serve, useBrowser } from "./site.ts";

const inMemory = () => "memory:actions";

/** The rules of the users that the guide tells you to combine, as one user's. */
function dashboardRules(): string[] {
  const users = ["operator", "producer", "sender"];
  const rules = rulesWith(["Cron jobs", "Steps"], "shop-*").filter((rule) => users.includes(rule[2]!));
  return rules.flatMap((rule) => rule.slice(3)).filter((word) => !/^(?:reset|nocommands|clearselectors)/.test(word));
}

/** An application that signs its users in with a cookie, behind a proxy that strips a prefix. */
async function behindSignIn(dashboard: RequestListener, page: Page): Promise<string> {
  const application = await serve((request, response) => {
    if (request.url === "/sign-in") response.writeHead(200, { "Set-Cookie": "user=ada; Path=/" }).end("Welcome");
    else dashboard(request, response);
  });
  const home = await behindProxy(application);
  await page.goto(`${home}/sign-in`);
  return home;
}

describe.skipIf(whyNoChromium())(withReason("actions in Chromium", whyNoChromium()), () => {
  const newPage = useBrowser();

  describe("on the embedded engine", () => playActions({ name: "embedded", newPage, url: inMemory }));

  describe("behind a prefix and a sign-in, under the ACL rules", () => {
    const server = useServer({ tcp: true });
    beforeAll(async () => void (await server().command("ACL", "SETUSER", "dashboard", ...dashboardRules())));
    playActions({
      name: "mounted",
      newPage,
      url: () => server().url,
      mount: behindSignIn,
      options: () => ({
        connection: server().url.replace("//", `//dashboard:${PASSWORD}@`),
        authorize: (_, native) => (native as IncomingMessage).headers.cookie === "user=ada" && { user: "ada" },
      }),
    });
  });

  describe("on a cluster", () => {
    const cluster = useCluster({ hasReplicas: false });
    playActions({ name: "cluster", newPage, url: () => cluster().url });
  });
});

describe.skipIf(whyNoFirefox())(withReason("actions in Firefox", whyNoFirefox()), () => {
  playActions({ name: "firefox", newPage: useBrowser(launchFirefox), url: inMemory });
});
