/** A search box whose text is a URL parameter. Whatever else it searches, an exact job ID or custom ID finds its job. */

import { useLayoutEffect, useRef } from "preact/hooks";
import { type Input, useRead } from "./api.ts";
import { plural } from "./format.ts";
import { go, href, hrefWith, useView } from "./route.ts";

/** Sets the parameter `name` on Enter. */
export function SearchBox({ name, label }: { name: string; label: string }) {
  const { [name]: text = "", queue } = useView().params;
  const input = useRef<HTMLInputElement>(null);
  // A controlled value would undo the typing with each poll.
  useLayoutEffect(() => {
    if (input.current) input.current.value = text;
  }, [text]);
  return (
    <>
      {text !== "" && <JobWithId id={text} queue={queue} reach={name === "search" ? undefined : "holder"} />}
      <input
        ref={input}
        type="search"
        aria-label={label}
        placeholder={label}
        onChange={(event) => go(hrefWith({ [name]: event.currentTarget.value.trim() }))}
      />
    </>
  );
}

export function JobWithId(lookup: Input<"findJob">) {
  const { length = 0 } = useRead("findJob", lookup, 0).data ?? {};
  if (length === 0) return null;
  return (
    <a class="link" href={href("job", { id: lookup.id, queue: lookup.queue })}>
      {length === 1 ? "Open the job" : `Show the ${plural(length, "job")}`} with this ID
    </a>
  );
}
