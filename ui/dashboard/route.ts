/**
 * Connects wouter to URLs of the form `#/view?name=value`.
 *
 * The query is inside the fragment, so links work under any mount path and following one never reloads the page.
 */

import { useMemo, useReducer } from "preact/hooks";
import { useHashLocation } from "wouter-preact/use-hash-location";

export type Params = Record<string, string | undefined>;

function parse(fragment: string): { view: string; params: Params } {
  const [, view, query] = /^#?\/([^?]*)(.*)/.exec(fragment) ?? [];
  const params = [...new URLSearchParams(query)].filter(([, value]) => value !== "");
  return { view: view || "overview", params: Object.fromEntries(params) };
}

/** Replaces wouter's `useSearchParams`, which decodes twice and would change a name such as `a%20b`. */
export function useView(): { view: string; params: Params } {
  const [fragment] = useHashLocation();
  return useMemo(() => parse(fragment), [fragment]);
}

/** The location hook for `Router`. */
export function useViewPath(): [path: string, navigate: typeof go] {
  return [`/${useView().view}`, go];
}

/** Empty parameters are omitted. */
export function href(view: string, params: Params = {}): string {
  const query = new URLSearchParams(Object.entries(params).flatMap(([name, value]) => (value ? [[name, value]] : [])));
  return query.size > 0 ? `#/${view}?${query.toString()}` : `#/${view}`;
}

/** The current view with changed parameters, from its first page. */
export function hrefWith(params: Params): string {
  const current = parse(location.hash);
  return href(current.view, { ...current.params, cursor: undefined, offset: undefined, ...params });
}

/** The current parameters, and a function that changes some without adding to the browser's history. */
export function useParams(): [Params, (changes: Params) => void] {
  const [, redraw] = useReducer((count: number, _: unknown) => count + 1, 0);
  return [useView().params, (changes) => redraw(history.replaceState(null, "", hrefWith(changes)))];
}

/** Whether text has the form of a generated job ID. */
export const isJobId = (text: string) => /^JOB[\dA-Za-z]{11}$/.test(text);

export function go(link: string): void {
  location.hash = link;
}
