/** Warns in a form that the dashboard lacks the queue's definition. */

import { useRead } from "../api.ts";

/** `children` says what else is missing besides the checks. */
export function UncheckedNotice({ queue, children }: { queue: string; children?: string }) {
  if (useRead("definition", { queue }, 0).data?.isDefined !== false) return null;
  return (
    <p class="full notice" role="note">
      <span>
        Nothing is checked against a schema, because the dashboard has no definition of this queue. {children} If your
        application has one, pass it with <code>--definitions</code>, or in the option <code>queues</code>.
      </span>
    </p>
  );
}
