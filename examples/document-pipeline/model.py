"""Stands in for an embedding model: texts that share words get similar vectors."""

import math
import re
import zlib

DIMENSIONS = 384


def encode(texts: list[str]) -> list[list[float]]:
    return [_encode_one(text) for text in texts]


def _encode_one(text: str) -> list[float]:
    vector = [0.0] * DIMENSIONS
    for word in re.findall(r"\w+", text.lower()):
        vector[zlib.crc32(word.encode()) % DIMENSIONS] += 1
    length = math.hypot(*vector) or 1
    return [value / length for value in vector]
