/** Why a workflow is blocked, and what frees it. */

import { Notice } from "../../component/surfaces.tsx";
import type { Output } from "../api.ts";
import { LATE_RETRY } from "../consequences.tsx";
import { Time } from "../parts.tsx";
import { href } from "../route.ts";

export type Blocked = NonNullable<Output<"job">["blocked"]>;

export function BlockedNotice(props: Blocked & { queue: string }) {
  const { queue, reason, expected, called, message, since, retryAt, child, stopped } = props;
  const link = (
    <a class="button" href={href("jobs", { queue, state: "scheduled", blocked: "only" })}>
      View all blocked
    </a>
  );
  if (reason === "failing") {
    const title = `This workflow is blocked: ${stopped === undefined ? "it keeps failing" : "it has failed, and its automatic retries have stopped"}`;
    return (
      <Notice tone="bad" title={title} tools={link}>
        <p>
          {message}{" "}
          {child && (
            <a class="link" href={href("job", { queue: child.queueName, id: child.id })}>
              Open the called job
            </a>
          )}
        </p>
        <p>
          Blocked <Time at={since} />
          {stopped === undefined ? (
            <>
              , next retry <Time at={retryAt} />. It goes on by itself once a retry succeeds. Automatic retries stop
              after about 22 hours.
            </>
          ) : (
            `. It waits for a retry, a cancellation or its deadline. ${LATE_RETRY}`
          )}
        </p>
      </Notice>
    );
  }
  return (
    <Notice tone="bad" title="This workflow is blocked: the deployed code does not match its stored steps" tools={link}>
      {expected !== undefined && (
        <p class="row mismatch">
          <span>
            Expected <code>{expected}</code>
          </span>
          {called !== undefined && (
            <span>
              Called <code>{called}</code>
            </span>
          )}
        </p>
      )}
      {called === undefined || called === expected ? (
        <p>{message}</p>
      ) : (
        <details>
          <summary>Likely causes</summary>
          {message}
        </details>
      )}
      <p>
        It goes on by itself once you deploy matching code. A rollback can free it too, but may block the jobs that have
        run on the new code. Blocked <Time at={since} />, next retry <Time at={retryAt} />.
      </p>
    </Notice>
  );
}
