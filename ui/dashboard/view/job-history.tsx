/** A job's runs, newest first, and its log. */

import { Badge, Card, Code } from "../../component/surfaces.tsx";
import type { Output } from "../api.ts";
import { number, optionalDuration } from "../format.ts";
import { Time } from "../parts.tsx";

type Details = NonNullable<Output<"job">["details"]>;

const TONES = { failed: "bad", stalled: "warn", completed: "good", active: "active" };

export function ErrorTree({
  error: { name, message, code, stack, cause, errors },
}: {
  error: NonNullable<Details["error"]>;
}) {
  return (
    <div>
      <p class="toned bad">
        {name && `${name}: `}
        {message} {code !== undefined && <Badge tone="bad">{code}</Badge>}
      </p>
      {stack.length > 0 && (
        <details>
          <summary>Stack trace</summary>
          <Code>{stack.join("\n")}</Code>
        </details>
      )}
      {errors.map((member, at) => (
        <div key={at} class="cause">
          <ErrorTree error={member} />
        </div>
      ))}
      {cause && (
        <div class="cause">
          <small>Caused by</small>
          <ErrorTree error={cause} />
        </div>
      )}
    </div>
  );
}

/** A workflow's number of runs includes every wait, which means nothing to its reader. */
export function Timeline({ history, error, createdAt, isWorkflow }: Details & { isWorkflow: boolean }) {
  // It would only repeat when the job was added.
  if (isWorkflow && history.length === 0 && !error) return null;
  return (
    <Card title="Timeline">
      <ol class="timeline">
        {error && !history.some((attempt) => attempt.error) && (
          <li class="moment bad">
            <strong>Last error</strong>
            <ErrorTree error={error} />
          </li>
        )}
        {history.toReversed().map((attempt) => (
          <li key={attempt.attempt} class={`moment ${TONES[attempt.outcome]}`}>
            <div class="row spread">
              <strong>
                {isWorkflow ? "The workflow" : `Run ${attempt.attempt}`}{" "}
                {attempt.outcome === "active" ? "is in progress" : attempt.outcome}
              </strong>
              <small>
                {[attempt.worker, !isWorkflow && optionalDuration(attempt.durationMs)].map(
                  (detail) => detail && `${detail} · `,
                )}
                <Time at={attempt.finishedAt ?? attempt.startedAt} />
              </small>
            </div>
            {attempt.error && <ErrorTree error={attempt.error} />}
          </li>
        ))}
        <li class="moment pending row spread">
          <strong>Added</strong>
          <small>
            <Time at={createdAt} />
          </small>
        </li>
      </ol>
    </Card>
  );
}

export function Logs({ logs, logCount }: Output<"job">) {
  return (
    <Card
      title="Logs"
      tools={
        logCount > logs.length && (
          <small>
            Last {logs.length} of {number(logCount)} lines
          </small>
        )
      }
    >
      {logCount === 0 ? (
        <p class="pad muted">This job has not logged anything.</p>
      ) : (
        <Code>
          {logs.map(({ at, attempt, line }, index) => (
            <div key={index}>
              <span class="muted">
                {at !== undefined && `${new Date(at).toTimeString().slice(0, 8)} `}
                {attempt ? `#${attempt} ` : ""}
              </span>
              {line}
            </div>
          ))}
        </Code>
      )}
    </Card>
  );
}
