"""Stands in for your database's client. It calls database.mjs, which services.mjs serves on loopback."""

import json
import os
from contextlib import closing
from http.client import HTTPConnection
from typing import Any


def read_texts(draft: str, batch: int) -> list[str]:
    return list(_call("readTexts", draft, batch))


def update_vectors(draft: str, batch: int, vectors: list[list[float]]) -> None:
    _call("updateVectors", draft, batch, vectors)


def _call(method: str, *args: object) -> Any:
    with closing(HTTPConnection("127.0.0.1", int(os.environ["DATABASE_PORT"]), timeout=60)) as connection:
        connection.request("POST", f"/{method}", json.dumps(args).encode())
        return json.load(connection.getresponse())
