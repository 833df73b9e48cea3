/** The dashboard's entry point: the frame, and the choice of view. */

import { type FunctionComponent, render } from "preact";
import { useEffect, useErrorBoundary, useLayoutEffect } from "preact/hooks";
import { Route, Router, Switch } from "wouter-preact";
import { Empty, Heading, Notice } from "../component/surfaces.tsx";
import { type Output, type Reading, SignedOutError, useRead, viewer } from "./api.ts";
import { closeDialog, ignoreSecondClick, Overlays } from "./dialog.tsx";
import { plural } from "./format.ts";
import { onKeyDown } from "./keyboard.tsx";
import { skewMs } from "./parts.tsx";
import { href, isJobId, useView, useViewPath } from "./route.ts";
import { Sidebar } from "./sidebar.tsx";
import { containTextDirection, escapeDirection } from "./text-direction.ts";
import { Activity } from "./view/activity.tsx";
import { AllJobs } from "./view/all-jobs.tsx";
import { Failures } from "./view/failures.tsx";
import { FindJob } from "./view/find-job.tsx";
import { Flows } from "./view/flows.tsx";
import { MemoryNote } from "./view/history-notes.tsx";
import { JobPage } from "./view/job.tsx";
import { Overview } from "./view/overview.tsx";
import { QueuePage } from "./view/queue.tsx";
import { Schedulers } from "./view/schedulers.tsx";
import { Streams } from "./view/streams.tsx";
import { TenantPage } from "./view/tenant.tsx";
import { Workers } from "./view/workers.tsx";

const VIEWS: Record<string, FunctionComponent<{ queue?: string }>> = {
  Jobs: AllJobs,
  Failures,
  Flows,
  Schedulers,
  Workers,
  Streams,
  Activity,
};

const IN_MEMORY = ["Jobs", "Failures", "Flows"];

const focusContent = () => document.querySelector("main")?.focus({ preventScroll: true });

function UnreadQueues({ count }: { count: number }) {
  if (count === 0) return null;
  return (
    <Notice tone="warn" title={`This view leaves out ${plural(count, "queue")} that cannot be read`}>
      The overview says why.
    </Notice>
  );
}

function DamagedKeys({ queues }: { queues: Output<"overview">["damagedKeys"] }) {
  return queues.map(({ keys, queue }) => (
    <Notice
      key={queue}
      tone="bad"
      title={`A key of ${queue} has the wrong type`}
      tools={
        <a class="button" href={href("doctor", { queue })}>
          Open the doctor
        </a>
      }
    >
      Counts and lists are incomplete until it is repaired. <code class="lines">{keys.join(", ")}</code>
    </Notice>
  ));
}

function View({ overview }: { overview: Reading<Output<"overview">> }) {
  const { queue, id, ending } = useView().params;
  const [error] = useErrorBoundary() as [Error | undefined, unknown];
  if (error)
    return (
      <Notice tone="bad" title="Could not show this view">
        {error.message}
      </Notice>
    );
  return (
    <Switch>
      {id && (
        <Route path="/job">
          {queue && isJobId(id) ? (
            <JobPage key={`${id} ${ending}`} queue={queue} id={id} ending={ending ? Number(ending) : undefined} />
          ) : (
            <FindJob queue={queue} id={id} />
          )}
        </Route>
      )}
      <Route path="/tenant">
        <TenantPage />
      </Route>
      {queue && <Route path="/:tab">{({ tab }) => <QueuePage queue={queue} tab={tab} />}</Route>}
      <Route path="/overview">
        <Overview overview={overview} />
      </Route>
      {Object.entries(VIEWS).map(([title, Content]) => (
        <Route key={title} path={`/${title.toLowerCase()}`}>
          <Heading title={title} />
          {title !== "Activity" && <UnreadQueues count={overview.data?.errorCount ?? 0} />}
          {IN_MEMORY.includes(title) && <MemoryNote />}
          <Content />
        </Route>
      ))}
      <Route>
        <Empty title="Page not found">Choose a page from the navigation.</Empty>
      </Route>
    </Switch>
  );
}

/** Replaces the whole page, so that no job data stays on the screen. */
function SignedOut({ error }: { error: Error }) {
  const reload = (
    <button type="button" class="primary" onClick={() => location.reload()}>
      Sign in again
    </button>
  );
  return (
    <main class="page stack">
      <Heading title="Signed out" />
      <Notice tone="warn" title="Your access has ended" tools={reload}>
        {error.message}
      </Notice>
    </main>
  );
}

function App() {
  const { view, params } = useView();
  const overview = useRead("overview", {});
  const access = useRead("viewer", {}, 0).data;
  useLayoutEffect(() => access && viewer.set(access), [access]);
  useLayoutEffect(() => overview.data && skewMs.set(overview.data.now - Date.now()), [overview.data]);
  useEffect(() => {
    document.title = escapeDirection([params["queue"], view, "EchoMQ"].filter(Boolean).join(" · "));
  }, [view, params]);
  useLayoutEffect(() => {
    // On a phone, the current tab may be out of sight.
    for (const tab of document.querySelectorAll(":is(.tabs, .main-nav) > [aria-current=true]"))
      tab.scrollIntoView({ block: "nearest", inline: "center" });
    scrollTo(0, 0);
    focusContent();
  }, [view, params["queue"], params["cursor"], params["ending"]]);
  if (overview.error instanceof SignedOutError) return <SignedOut error={overview.error} />;
  return (
    <div class="shell">
      <Sidebar overview={overview} />
      <main class="page stack" tabIndex={-1}>
        <DamagedKeys queues={overview.data?.damagedKeys ?? []} />
        <View key={view === "job" ? view : (params["queue"] ?? view)} overview={overview} />
        <Overlays />
      </main>
    </div>
  );
}

containTextDirection();
addEventListener("hashchange", closeDialog);
addEventListener("click", ignoreSecondClick, { capture: true });
addEventListener("keydown", onKeyDown);
render(
  <Router hook={useViewPath}>
    <App />
  </Router>,
  document.body,
);
