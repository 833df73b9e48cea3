/** The main navigation and the connection status. */

import {
  CalendarClock,
  Cpu,
  FlaskConical,
  LayoutDashboard,
  List,
  Radio,
  ScrollText,
  Search,
  TriangleAlert,
  UserRound,
  Workflow,
} from "lucide-preact";
import { useStore } from "../component/store.ts";
import { Badge } from "../component/surfaces.tsx";
import { ThemeButton } from "../component/theme.tsx";
import { BASE, isLive, type Output, type Reading, viewer } from "./api.ts";
import { compact, number } from "./format.ts";
import { openSwitcher } from "./keyboard.tsx";
import { href, useView } from "./route.ts";
import { toneOf } from "./view/overview.tsx";

const LINKS = {
  Overview: LayoutDashboard,
  Jobs: List,
  Tenant: UserRound,
  Failures: TriangleAlert,
  Flows: Workflow,
  Schedulers: CalendarClock,
  Workers: Cpu,
  Streams: Radio,
  Activity: ScrollText,
};

export function Sidebar({ overview: { data, error } }: { overview: Reading<Output<"overview">> }) {
  const { view, params } = useView();
  const { isReadOnly } = useStore(viewer);
  const isPolling = useStore(isLive);
  const polling = isPolling ? ["good", "Live"] : ["warn", "Updates paused"];
  const [tone, status] = error ? ["bad", "Disconnected"] : polling;
  return (
    <header class="rail">
      <div class="sidebar">
        <a class="brand" href={href("overview")}>
          EchoMQ
        </a>
        <button type="button" title="Go to a queue or job" onClick={openSwitcher}>
          <Search />
          <span class="desktop grow row spread muted">
            Find queue or job <kbd>g</kbd>
          </span>
        </button>
        <nav class="main-nav" aria-label="Main">
          {Object.entries(LINKS).map(([label, Icon]) => (
            <a
              key={label}
              class="nav-link"
              href={href(label.toLowerCase())}
              aria-current={view === label.toLowerCase() && !params["queue"]}
            >
              <Icon />
              {label}
            </a>
          ))}
          <a class="nav-link" href={`${BASE}playground`}>
            <FlaskConical />
            Playground
          </a>
        </nav>
        <nav class="queue-nav" aria-label="Queues">
          <small class="nav-link">
            Queues<small>Pending</small>
          </small>
          {data?.queues.map((queue) => (
            <a
              key={queue.name}
              class="nav-link"
              href={href("jobs", { queue: queue.name })}
              aria-current={queue.name === params["queue"]}
            >
              <span class={`clip dot ${toneOf(queue)}`}>{queue.name}</span>
              <small>{compact(queue.counts.pending)}</small>
            </a>
          ))}
          {data?.nextOffset !== undefined && (
            <button type="button" class="nav-link" onClick={openSwitcher}>
              {number(data.queueCount - data.queues.length)} more queues
            </button>
          )}
        </nav>
        <div class="row spread">
          <button type="button" title="Pause or resume live updates" onClick={() => isLive.set(!isPolling)}>
            <span class={`dot ${tone}`}>{status}</span>
          </button>
          {data && isReadOnly && <Badge>Read-only</Badge>}
          <ThemeButton />
        </div>
      </div>
    </header>
  );
}
