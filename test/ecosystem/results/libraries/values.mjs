/** Real values of database clients and the AI SDK. Only PostgreSQL is a server: the others need none to make theirs. */

import { generateText } from "ai";
import { MockLanguageModelV3 } from "ai/test";
import mongoose from "mongoose";
import pg, { Pool } from "pg";
import postgres from "postgres";
import { DataTypes, Sequelize } from "sequelize";

const FILE = Buffer.from("%PDF");

/** `host` is the folder of PostgreSQL's socket. */
export async function realValues(host) {
  const pool = new Pool({ host, user: "postgres" });
  const sql = postgres({ host, user: "postgres" });
  const sequelize = new Sequelize({
    dialect: "postgres",
    dialectModule: pg,
    host,
    username: "postgres",
    logging: false,
  });
  try {
    const Scan = sequelize.define("scan", { file: DataTypes.BLOB }, { timestamps: false });
    await Scan.sync();
    const model = await Scan.create({ file: FILE });
    const query = await pool.query("select * from scans");
    const Note = mongoose.model("Note", new mongoose.Schema({ title: String, file: Buffer }));
    return {
      pgRows: query.rows,
      pgQuery: query,
      postgres: await sql`update scans set id = 1 returning id`,
      sequelize: model,
      mongoose: new Note({ _id: "a".repeat(24), title: "Scan", file: FILE }),
      ai: await generateText({ model: languageModel("Hello"), prompt: "Greet" }),
    };
  } finally {
    await Promise.all([pool.end(), sql.end(), sequelize.close()]);
  }
}

function languageModel(text) {
  return new MockLanguageModelV3({
    doGenerate: {
      content: [{ type: "text", text }],
      finishReason: { unified: "stop", raw: "stop" },
      usage: { inputTokens: { total: 1 }, outputTokens: { total: 1 } },
      warnings: [],
    },
  });
}
