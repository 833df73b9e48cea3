/** The rules of both databases, on a SQLite file. `test/ecosystem/history` has them on PostgreSQL. */

import { describeDatabase } from "../../../support/history/database-rules.ts";
import { sqliteDatabase } from "../../../support/history/databases.ts";

describeDatabase(() => sqliteDatabase());
