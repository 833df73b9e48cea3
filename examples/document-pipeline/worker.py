"""Runs the jobs of the queue `models`. It connects to ECHOMQ_URL."""

from echomq import Job, Worker

from database import read_texts, update_vectors
from model import encode


def embed(job: Job) -> None:
    draft, batch = job.data["draft"], job.data["batch"]
    if texts := read_texts(draft, batch):
        update_vectors(draft, batch, encode(texts))


def query(job: Job) -> list[float]:
    return encode([job.data["text"]])[0]


if __name__ == "__main__":
    Worker("models", {"embed": embed, "query": query}, concurrency=4).run()
