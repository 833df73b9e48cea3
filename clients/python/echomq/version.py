"""The release that this client belongs to. Workers report it to the queue."""

VERSION = "0.14.0"
