/** Drives this machine's Firefox over WebDriver BiDi. Playwright gives it a fresh profile. */

import { createRequire } from "node:module";
import type { Browser, BrowserType } from "playwright-core";
import { findProgram } from "./find-chromium.ts";

const findFirefox = () => findProgram(["firefox-esr", "firefox"]);

/** It resolves no host name and starts no background service, so it reaches only the test's own servers. */
const OFFLINE = {
  "network.dns.disabled": true,
  "network.trr.mode": 5,
  "network.proxy.type": 0,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "app.update.enabled": false,
  "app.update.auto": false,
  "app.normandy.enabled": false,
  "browser.region.update.enabled": false,
  "browser.region.network.url": "",
  "browser.safebrowsing.malware.enabled": false,
  "browser.safebrowsing.phishing.enabled": false,
  "browser.safebrowsing.provider.mozilla.updateURL": "",
  "datareporting.policy.dataSubmissionEnabled": false,
  "dom.push.connection.enabled": false,
  "extensions.systemAddon.update.enabled": false,
  "services.settings.server": "data:,#remote-settings-dummy/v1",
  "toolkit.telemetry.enabled": false,
  "toolkit.telemetry.unified": false,
  "toolkit.telemetry.server": "",
};

export function launchFirefox(): Promise<Browser> {
  // Playwright 1.65 sends `emulation.setMediaFeaturesOverride`, which Firefox 153 lacks. This alias is 1.64.
  const { firefox } = createRequire(import.meta.url)("playwright-for-firefox") as { firefox: BrowserType };
  return firefox.launch({
    channel: "moz-firefox",
    executablePath: findFirefox()!,
    firefoxUserPrefs: OFFLINE,
    env: { ...process.env, MOZ_DISABLE_NONLOCAL_CONNECTIONS: "1" },
  });
}

/** Why nothing can be tested in Firefox, for `describe.skipIf`. */
export function whyNoFirefox(): string | undefined {
  return findFirefox() === undefined ? "there is no Firefox; apt-get install firefox-esr brings one" : undefined;
}
