/** The presentational building blocks of both pages. A `tone` is a colour class from theme.css. */

import { CircleCheck, Inbox, Info, TriangleAlert } from "lucide-preact";
import { type ComponentChildren, Fragment } from "preact";

interface Titled {
  title: string;
  tools?: ComponentChildren;
  children?: ComponentChildren;
}

export function Card({ title, tools, children }: Titled) {
  return (
    <section class="card">
      <div class="card-head row spread">
        <h2>{title}</h2>
        <div class="row">{tools}</div>
      </div>
      {children}
    </section>
  );
}

export function Heading({ title, tools, children }: Titled) {
  return (
    <div class="row spread">
      <div class="row">
        <h1>{title}</h1>
        {children}
      </div>
      <div class="row">{tools}</div>
    </div>
  );
}

export function Badge({ tone = "", children }: { tone?: string; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function Notice({
  title,
  tone,
  tools,
  children,
}: Omit<Titled, "title"> & { title: ComponentChildren; tone: string }) {
  const Icon =
    { good: CircleCheck, completed: CircleCheck, bad: TriangleAlert, dead: TriangleAlert, warn: TriangleAlert }[tone] ??
    Info;
  return (
    <div class={`notice ${tone}`}>
      <Icon />
      <div class="grow">
        <strong>{title}</strong>
        <div class="muted">{children}</div>
      </div>
      {tools}
    </div>
  );
}

export function Empty({ title, children }: Titled) {
  return (
    <div class="empty">
      <Inbox />
      <strong>{title}</strong>
      <p class="muted">{children}</p>
    </div>
  );
}

/** Labelled values. Undefined values are omitted. */
export function ExplainState({ of }: { of: Record<string, ComponentChildren> }) {
  const entries = Object.entries(of).filter(([, value]) => value !== undefined);
  return (
    <dl class="facts pad">
      {entries.map(([label, value]) => (
        <Fragment key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
    </dl>
  );
}

export function Code({ children }: { children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: Keyboard users need focus to scroll.
    <pre class="code" tabIndex={0}>
      {children}
    </pre>
  );
}
