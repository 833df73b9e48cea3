/** `echomq/outbox`: adds jobs inside your own PostgreSQL or SQLite transaction. */

export type {
  KnexTransaction,
  NodeSqliteDatabase,
  OutboxTransaction,
  PostgresClient,
  PostgresJsTransaction,
  Prisma8Transaction,
  PrismaTransaction,
  SqliteDatabase,
  SqlTag,
} from "./clients.ts";
export { outboxMigration } from "./migration.ts";
export { Outbox, type OutboxItem, type OutboxJobOptions, type OutboxOptions } from "./outbox.ts";
export { OutboxRelay, type OutboxRelayOptions } from "./outbox-relay.ts";
export type { RelayEvents, RelayStats } from "./relay.ts";
