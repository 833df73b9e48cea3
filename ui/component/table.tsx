/** A table defined by its columns. Long names are shortened as far as it takes to keep every column in view. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { type KeyOf, useSteadyRows } from "./steady-rows.ts";

export type Column<Row> = [heading: ComponentChildren, cell: (row: Row) => ComponentChildren, classes?: string];

interface Props<Row> {
  rows: readonly Row[];
  keyOf: KeyOf<Row>;
  columns: (Column<Row> | false)[];
  empty?: ComponentChildren;
  /** On a phone, shows each row as a block of labelled values. */
  stacks?: boolean;
}

/** The widths to which long names are cut, tried in turn. A table that fits with none of them scrolls. */
const NAME_WIDTHS_PX = [340, 280, 230, 190, 160, 135, 115, 95];

/** CSS alone would shrink short names along with long ones. */
function fitNames(frame: HTMLElement): void {
  for (const width of NAME_WIDTHS_PX) {
    frame.style.setProperty("--name-width", `${width}px`);
    if (frame.scrollWidth <= frame.clientWidth) return;
  }
}

/** Gives a shortened name its whole text as a tooltip. */
function revealName({ target }: Event): void {
  const name = (target as Element).closest<HTMLElement>(".clip");
  if (name && name.title === "" && name.scrollWidth > name.clientWidth) name.title = name.textContent;
}

const BEHIND = <p class="card-foot muted">The list has changed. Its rows keep their places until you leave them.</p>;

export function Table<Row>({ rows: list, keyOf, columns, empty, stacks }: Props<Row>) {
  const { rows, holder, isBehind } = useSteadyRows<Row, HTMLTableSectionElement>(list, keyOf);
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const refit = () => frame.current && fitNames(frame.current);
    refit();
    addEventListener("resize", refit);
    return () => removeEventListener("resize", refit);
  });
  if (rows.length === 0) return <div>{empty}</div>;
  const shown = columns.filter((column) => column !== false);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: Keyboard users need focus to scroll.
    <div ref={frame} class="scroll" tabIndex={0} onPointerOver={revealName}>
      <table class={stacks ? "stacks" : ""}>
        <thead>
          <tr>
            {shown.map(([heading, , classes = ""], at) => (
              <th key={at} class={`cell ${classes}`}>
                {heading}
              </th>
            ))}
          </tr>
        </thead>
        <tbody {...holder}>
          {rows.map(({ key, row, hasLeft }) => (
            <tr key={key} class={hasLeft ? "line left" : "line"}>
              {shown.map(([heading, cell, classes = ""], at) => (
                <td key={at} data-label={stacks ? heading : undefined} class={`cell ${classes}`}>
                  {cell(row) ?? <span class="muted">–</span>}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {isBehind && BEHIND}
    </div>
  );
}

/** A list of entries that have no columns. */
export function Entries<Row>(props: Pick<Props<Row>, "rows" | "keyOf" | "empty"> & { children: Column<Row>[1] }) {
  const { rows, holder, isBehind } = useSteadyRows<Row, HTMLDivElement>(props.rows, props.keyOf);
  if (rows.length === 0) return <div>{props.empty}</div>;
  return (
    <>
      <div {...holder}>
        {rows.map(({ key, row, hasLeft }) => (
          <div key={key} class={hasLeft ? "entry left" : "entry"}>
            {props.children(row)}
          </div>
        ))}
      </div>
      {isBehind && BEHIND}
    </>
  );
}
