/** Starts Sentry's SDK with a transport that keeps everything in this process. */

import * as Sentry from "@sentry/node";

/** Returns the items that it would have sent, as they arrive. */
export function localSentry(options = {}) {
  const items = [];
  const send = async ([, entries]) => {
    for (const [{ type }, body] of entries) items.push({ type, body });
    return {};
  };
  Sentry.init({
    dsn: `http://key@${new URL(process.env.ECHOMQ_URL).host}/1`,
    transport: () => ({ send, flush: async () => true }),
    spotlight: false,
    defaultIntegrations: false,
    integrations: [Sentry.linkedErrorsIntegration(), Sentry.dedupeIntegration()],
    ...options,
  });
  return items;
}
