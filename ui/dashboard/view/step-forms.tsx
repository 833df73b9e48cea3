/** The dialogs that act on a job's steps. */

import { useState } from "preact/hooks";
import { type Input, perform, useRead } from "../api.ts";
import { RetryForm } from "../consequences.tsx";
import { FormDialog } from "../dialog.tsx";
import { SuggestedFields } from "./suggested-fields.tsx";
import { UncheckedNotice } from "./unchecked-notice.tsx";

/** `names` are the messages that the job waits for. */
export function SendForm({
  names,
  jobName,
  ...job
}: {
  queue: string;
  id: string;
  jobName: string;
  names: readonly string[];
}) {
  const known = useRead("messageSuggestions", { ...job, name: jobName }, 0).data ?? [];
  const awaited = names.filter((name) => !known.some((one) => one.name === name));
  const suggestions = [...known, ...awaited.map((name) => ({ name, example: undefined, last: undefined }))];
  // Submitting again after a lost response must not deliver a second message.
  const [key] = useState(() => `dashboard-${crypto.getRandomValues(new Uint32Array(2)).join("-")}`);
  return (
    <FormDialog
      title="Send a message"
      submit="Send"
      done="The message was sent."
      run={({ name = "", payload }) =>
        perform("sendMessage", {
          ...job,
          key,
          name: names.includes(name) ? name : name.trim(),
          payload: payload?.trim() || undefined,
        })
      }
    >
      <UncheckedNotice queue={job.queue} />
      <SuggestedFields
        queue={job.queue}
        kind="message"
        suggestions={suggestions}
        initial={names.length === 1 ? names[0] : undefined}
      />
      <p class="full muted">
        {names.length > 0 && `The job waits for ${names.join(" or ")}. `}A message is kept until a wait takes it.
      </p>
    </FormDialog>
  );
}

export function EndSleepForm({ label, ...input }: Input<"endSleep"> & { label: string }) {
  return (
    <FormDialog
      title={`${label} of ${input.step}?`}
      submit={label}
      done="The job was resumed."
      run={() => perform("endSleep", input)}
    >
      The job continues now. This also ends its other pending sleeps and backoffs, but not its waits.
    </FormDialog>
  );
}

/** Names the steps that a retry from `step` runs again. */
export function RedoneSteps({ queue, id, step }: Input<"redoneSteps">) {
  const { data, error } = useRead("redoneSteps", { queue, id, step }, 0);
  if (data === undefined) return <p class="full muted">{error?.message ?? "Finding the steps that will run again…"}</p>;
  const more = data.count - data.names.length;
  return (
    <div class="full">
      <strong>These steps will run again</strong>
      {data.names.map((name) => (
        <p key={name}>
          <code>{name}</code>
        </p>
      ))}
      {more > 0 && <p class="muted">and {more} more</p>}
    </div>
  );
}

export function RetryFromStepForm(input: Input<"retryFromStep">) {
  return (
    <RetryForm
      of={{ queue: input.queue, id: input.id, fromStep: input.step }}
      danger
      title={`Retry from ${input.step}?`}
      submit="Retry from step"
      done="The job was requeued."
      run={(messages) => perform("retryFromStep", { ...input, messages })}
    >
      <RedoneSteps {...input} />
      <p class="full muted">
        They lose their results and get new idempotency keys, so their side effects are repeated.
      </p>
    </RetryForm>
  );
}
