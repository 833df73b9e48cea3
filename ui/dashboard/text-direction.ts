/**
 * Keeps users' text from reordering the page's own text.
 *
 * Names and errors appear in most views and inside the server's sentences, so this applies to all rendered text. Form
 * values and links keep their exact characters.
 */

import { type ComponentChildren, Fragment, h, options, type VNode } from "preact";

const DIRECTION_CONTROL = /[\u202a-\u202e\u2066-\u2069]/g;

/** These scripts pull the numbers and punctuation beside them into their own direction. */
const RIGHT_TO_LEFT = /[\u0590-\u08ff\u200f\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** Elements that take no `<bdi>` child. */
const TEXT_ONLY = new Set<unknown>(["bdi", "option", "text", "title"]);

/** Shows direction overrides as `\uXXXX` escapes, as the CLI does. */
export function escapeDirection(text: string): string {
  return text.replace(DIRECTION_CONTROL, (char) => `\\u${char.charCodeAt(0).toString(16)}`);
}

function contain(children: ComponentChildren, canIsolate: boolean): ComponentChildren {
  if (Array.isArray(children)) return children.map((child: ComponentChildren) => contain(child, canIsolate));
  if (typeof children !== "string") return children;
  return canIsolate && RIGHT_TO_LEFT.test(children) ? h("bdi", { dir: "ltr" }, children) : escapeDirection(children);
}

/** Call once, before the first render. */
export function containTextDirection(): void {
  const { vnode: next } = options as { vnode?: (vnode: VNode) => void };
  options.vnode = (vnode) => {
    if (vnode.type === Fragment || (typeof vnode.type === "string" && vnode.type !== "textarea")) {
      const props = vnode.props as { children?: ComponentChildren; title?: unknown };
      if (props.children !== undefined) props.children = contain(props.children, !TEXT_ONLY.has(vnode.type));
      if (typeof props.title === "string") props.title = escapeDirection(props.title);
    }
    next?.(vnode);
  };
}
