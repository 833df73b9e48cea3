/** Stands in for your database. Each method is one transaction, which locks the document's row. */

/** A real model takes larger batches, such as 100 chunks. */
const BATCH_SIZE = 2;

export class Database {
  /** By tenant and ID: the newest `version` and its `text`, and the `live` draft with its `liveVersion`. */
  rows = new Map();
  /** By ID: the `row` and `version` of a draft, and its `chunks`, each with a `text` and later a `vector`. */
  drafts = new Map();

  rowOf({ tenant, id }) {
    const key = JSON.stringify([tenant, id]);
    if (!this.rows.has(key)) this.rows.set(key, { tenant, id, version: 0, text: "", liveVersion: 0 });
    return this.rows.get(key);
  }

  /** To delete a document, save an empty text. */
  async save(doc, text) {
    const row = this.rowOf(doc);
    row.text = text;
    row.version++;
  }

  /** Splits the newest version into chunks, unless it is live. A repeat returns the same draft. */
  createDraft(doc, draft) {
    const row = this.rowOf(doc);
    if (!this.drafts.has(draft) && row.version > row.liveVersion) {
      const texts = row.text.split("\n").filter((text) => text.trim() !== "");
      this.drafts.set(draft, { row, version: row.version, chunks: texts.map((text) => ({ text })) });
    }
    const { version, chunks } = this.drafts.get(draft) ?? { version: row.version, chunks: [] };
    return { draft, version, batches: Math.ceil(chunks.length / BATCH_SIZE) };
  }

  readTexts(draft, batch) {
    return this.#chunksOf(draft, batch).map(({ text }) => text);
  }

  /** Never inserts, so a job that outlives its draft writes nothing. */
  updateVectors(draft, batch, vectors) {
    for (const [at, chunk] of this.#chunksOf(draft, batch).entries()) chunk.vector = vectors[at];
  }

  publishIfNewer(doc, draft) {
    const row = this.rowOf(doc);
    const version = this.drafts.get(draft)?.version ?? 0;
    if (version <= row.liveVersion) return;
    Object.assign(row, { live: draft, liveVersion: version });
    for (const [id, other] of this.drafts) {
      if (other.row === row && other.version <= version && id !== draft) this.drafts.delete(id);
    }
  }

  dropUnlessLive(doc, draft) {
    if (this.rowOf(doc).live !== draft) this.drafts.delete(draft);
  }

  /** The chunks that a search can find. */
  liveChunks(doc) {
    return this.drafts.get(this.rowOf(doc).live)?.chunks ?? [];
  }

  /** Returns the text of the tenant's nearest chunk. Vectors have length 1. */
  async search(tenant, query) {
    const chunks = [...this.rows.values()].flatMap((row) => (row.tenant === tenant ? this.liveChunks(row) : []));
    const score = ({ vector }) => vector.reduce((sum, value, at) => sum + value * query[at], 0);
    return chunks.sort((a, b) => score(b) - score(a))[0]?.text;
  }

  #chunksOf(draft, batch) {
    return this.drafts.get(draft)?.chunks.slice(batch * BATCH_SIZE, (batch + 1) * BATCH_SIZE) ?? [];
  }
}
