"""The release that this client belongs to. Workers report it to the queue."""

VERSION = "0.13.0"
