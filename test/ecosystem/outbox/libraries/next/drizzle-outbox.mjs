/** Tells drizzle-kit that the outbox's schema is not its own. */

import { pgSchema } from "drizzle-orm/pg-core";

export const echomq = pgSchema("Echo-mq").existing();
