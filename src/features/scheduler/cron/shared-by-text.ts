/**
 * Lets the schedules of a process share what is parsed from one text, because there can be 100,000 of them per queue.
 */

/** Returns `parse` with a memory of its latest `most` results. A text that throws is not remembered. */
export function sharedByText<Parsed>(most: number, parse: (text: string) => Parsed): (text: string) => Parsed {
  const known = new Map<string, Parsed>();
  return (text) => {
    const parsed = known.get(text) ?? parse(text);
    if (!known.has(text) && known.size >= most) known.clear();
    known.set(text, parsed);
    return parsed;
  };
}
