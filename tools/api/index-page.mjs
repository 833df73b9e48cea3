/** The first page of the API reference, and the opening lines of the pages that need an introduction. */

export const INTRODUCTIONS = {
  "echomq/low-level":
    "Use these names to [build tools or custom workers](../../guide/queues-by-name.md#low-level-api).",
};

function rowsOf(sections) {
  const link = ({ name, title, label = title }) => `[${label}](${name.replace("/", ".")}.md)`;
  return sections.map(({ title, pages }) => `| ${title} | ${pages.map(link).join(", ")} |`).join("\n");
}

export const indexPage = (sections) => `# API reference

Import these from \`echomq\`:

| Task | Pages |
| --- | --- |
${rowsOf(sections)}

The other entry points have one page each:

| Page | Contents |
| --- | --- |
| [echomq/testing](echomq.testing.md) | The fake clock, faults and assertions |
| [echomq/outbox](echomq.outbox.md) | The transactional outbox |
| [echomq/codec](echomq.codec.md) | Compression and encryption |
| [echomq/dashboard](echomq.dashboard.md) | Mounting the dashboard |
| [echomq/http](echomq.http.md) | The HTTP API |
| [echomq/ai](echomq.ai.md) | Streaming answers of the Vercel AI SDK |
| [echomq/prometheus](echomq.prometheus.md), [echomq/opentelemetry](echomq.opentelemetry.md) | Metrics and traces |
| [echomq/bullmq](echomq.bullmq.md) | The backend for BullMQ |
| [echomq/server](echomq.server.md) | The built-in server |
| [echomq/low-level](echomq.low-level.md), [echomq/protocol](echomq.protocol.md) | Protocol commands, keys and IDs |

## What is stable

A release removes or changes a name only where users gain, and the [changelog](../../../CHANGELOG.md) then gives its
upgrade step. That covers everything on these pages, as well as CLI flags and JSON output, dashboard routes, error codes
and protocol commands.

A release may add options, result fields, events and error codes, and may correct a wrong result. The wording of
messages and of the CLI's text output can change, and so can files that the package does not export.
`;
