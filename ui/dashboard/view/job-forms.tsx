/** The forms that add a job and edit its payload. */

import { perform } from "../api.ts";
import { Field, FormDialog } from "../dialog.tsx";
import { go, href, type Params } from "../route.ts";

const optionalNumber = (text: string | undefined) => (text === undefined ? undefined : Number(text));

function PayloadField({ text }: { text: string }) {
  return (
    <label class="field full">
      Payload (JSON)
      <textarea name="payload" rows={10} required spellcheck={false} defaultValue={text} />
    </label>
  );
}

export function AddJobForm({ queue }: { queue: string }) {
  async function run({ name = "", payload = "", priority, attempts, ...rest }: Params) {
    // Spaces around a name are invisible in the form, and would make another lane or job name.
    const typed = Object.entries(rest).flatMap(([field, text]) => (text?.trim() ? [[field, text.trim()]] : []));
    const { id } = await perform("addJob", {
      ...(Object.fromEntries(typed) as Params),
      queue,
      name: name.trim(),
      payload,
      priority: optionalNumber(priority),
      attempts: optionalNumber(attempts),
    });
    go(href("job", { queue, id }));
  }
  return (
    <FormDialog title={`Add a job to ${queue}`} submit="Add job" done="The job was added." run={run}>
      <Field label="Name" name="name" required />
      <Field label="Custom ID" name="jobId" placeholder="Optional" />
      <PayloadField text="{}" />
      <Field label="Delay" name="delay" placeholder="For example 30s or 5m" />
      <Field label="Lane" name="lane" placeholder="None" />
      <Field label="Priority" name="priority" type="number" placeholder="0" />
      <Field label="Attempts" name="attempts" type="number" placeholder="The worker's default" />
    </FormDialog>
  );
}

export function EditJobForm({ text, ...job }: { queue: string; id: string; text: string; retry: boolean }) {
  return (
    <FormDialog
      title="Edit the payload"
      submit={job.retry ? "Save and retry" : "Save"}
      done="The payload was saved."
      run={({ payload = "" }) => perform("editJob", { ...job, payload })}
    >
      <PayloadField text={text} />
    </FormDialog>
  );
}
