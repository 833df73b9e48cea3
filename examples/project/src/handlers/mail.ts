/** Plain jobs. A failed one is retried for about half an hour. */

import { withLogFields, withTenant } from "../middleware.ts";
import { mail } from "../queues.ts";
import { mailer } from "../services.ts";

export default mail.handlers(
  {
    send: ({ data }) => mailer.send(data.to, data.subject),
    digest: async (_job, { loadTenant }) => mailer.send((await loadTenant()).owner, "Your daily digest"),
  },
  { use: [withLogFields, withTenant] },
);
