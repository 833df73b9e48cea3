/** Plain jobs. A failed one is retried for about half an hour, so its ID is the mail's idempotency key. */

import { withLogFields, withTenant } from "../middleware.ts";
import { mail } from "../queues.ts";
import { mailer } from "../services.ts";

export default mail.handlers(
  {
    send: ({ id, data }) => mailer.send(data.to, data.subject, id),
    digest: async ({ id }, { loadTenant }) => mailer.send((await loadTenant()).owner, "Your daily digest", id),
  },
  { use: [withLogFields, withTenant] },
);
