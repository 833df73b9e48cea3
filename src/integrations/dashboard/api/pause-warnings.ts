/** Makes an action on a job say when a pause keeps that job from going on. */

import { jobPauseWarnings } from "../../../features/queue/change-warnings.ts";
import { type Endpoint, warned } from "./endpoint.ts";

/** `jobOf` returns the ID of the job that the action has changed or added, if any. */
export function withPauseWarnings<Input extends { queue: string; id?: string }, Output>(
  action: Endpoint<Input, Output>,
  jobOf: (input: Input, reply: Output) => string | undefined = ({ id }) => id,
): Endpoint<Input, Output> {
  return {
    ...action,
    async run(services, input) {
      const reply = await action.run(services, input);
      const id = jobOf(input, reply);
      const pauses = id === undefined ? [] : await jobPauseWarnings(services.directory.open(input.queue), id);
      const { warnings = [] } = (reply ?? {}) as { warnings?: string[] };
      return { ...reply, ...warned([...new Set([...warnings, ...pauses])]) };
    },
  };
}
