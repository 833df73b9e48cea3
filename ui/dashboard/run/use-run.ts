/** Polls a job's run. The server sends the steps only when they have changed. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useStore } from "../../component/store.ts";
import { type Input, isLive, type Output, pollDelay, type Reading, read, revision } from "../api.ts";

/** How often the run view polls. The server reads no steps while the run is unchanged. */
const POLL_MS = 2000;

export interface RunReading extends Reading<Output<"run">> {
  /** Asks for the whole names from now on, if the run has `hasShortNames`. */
  loadNames: () => void;
}

/** `run` is undefined once the job is gone. It stays the same object while the job is unchanged. */
export function useRun(
  { queue, id, ending }: Pick<Input<"run">, "queue" | "id" | "ending">,
  { isPaused = false, isChild = false },
): RunReading {
  const [state, setState] = useState<Reading<Output<"run">>>({});
  const [wholeNames, setWholeNames] = useState(isChild);
  const latest = useRef<Output<"run">>();
  const version = useStore(revision);
  useLayoutEffect(() => {
    if (isPaused) return undefined;
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const schedule = (ms: number) => {
      timer = setTimeout(() => (isLive.value && !document.hidden ? void load() : schedule(POLL_MS)), ms);
    };
    async function load() {
      const known = latest.current;
      const stamp = wholeNames && known?.run?.hasShortNames ? undefined : known?.stamp;
      const result = await read("run", { queue, id, ending, stamp, wholeNames }).catch((error: Error) => error);
      if (!isCurrent) return;
      const isError = result instanceof Error;
      if (!isError) latest.current = known && result.stamp === stamp ? { ...known, now: result.now } : result;
      setState({ data: latest.current, error: isError ? result : undefined });
      // Each change costs a read of all the steps, so a large run that is changing is polled less often.
      const ms = pollDelay(result, (isError ? undefined : result.run?.pollMs) ?? POLL_MS);
      if (ms !== undefined) schedule(ms);
    }
    void load();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [queue, id, ending, version, isPaused, wholeNames]);
  return { ...state, loadNames: () => setWholeNames(true) };
}
