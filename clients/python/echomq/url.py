"""Reads the connection strings that the Node.js client accepts (docs/operate/connections.md).

Messages never include the string, because it may hold a password.
"""

import re
import socket
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qsl, unquote, urlencode, urlsplit

from .errors import EchoMQError

VARIABLE = r"(?:export\s+)?[A-Z][A-Z\d_]*\s*(?:=|:\s)\s*"
ADDRESS = r"(?:[^/\s]*@)?(?:(?:[\w.-]+|\[[\da-f:.]+\]):\d+|localhost|[\w-]+(?:\.[\w-]+){2,})(?:[/?].*)?"
SCHEMES = {
    **dict.fromkeys(("valkey", "redis", "tcp"), "valkey"),
    **dict.fromkeys(("valkeys", "rediss", "tls", "redis+tls", "redis+ssl"), "valkeys"),
    **dict.fromkeys(("unix", "redis+unix", "redis+socket"), "unix"),
}
NODE_ONLY_PARAMETERS = (
    *("client", "protocol", "family", "offline", "maxRetriesPerRequest"),
    *("enableReadyCheck", "lazyConnect", "keepAlive", "connectionName"),
)
CLI_FLAGS = {
    **{"-u": "url", "-h": "host", "-p": "port", "-n": "db"},
    **{"-a": "password", "--pass": "password", "--user": "username"},
}
AZURE_SETTINGS = {
    **{"user": "username", "password": "password", "ssl": "tls"},
    **{"defaultdatabase": "db", "connecttimeout": "connectTimeout"},
}
# An idle worker blocks on the server for a second.
COMMAND_SECONDS_MIN = 2
KEEP_ALIVE_SECONDS = 10


@dataclass(frozen=True)
class Server:
    url: str
    """For `Valkey.from_url`. It keeps the parameters that belong to valkey-py."""
    options: dict[str, Any]
    may_use_module: bool


def parse(given: str) -> Server:
    text, overrides = _read_form(_env_value(given))
    try:
        parts = urlsplit(_with_scheme(text))
        port = parts.port
    except ValueError:
        raise _invalid("its host or port is malformed. Percent-encode any password") from None
    scheme = SCHEMES.get(parts.scheme)
    if scheme is None:
        raise _invalid("use redis://, rediss:// or unix:. Cluster, Sentinel, memory: and file: need Node.js")
    if parts.fragment or (scheme != "unix" and not re.fullmatch(r"/?\d*/?", parts.path)):
        raise _invalid("its path must be a database number. Percent-encode any password")
    # A question mark in a password starts the query, where the host then ends up in the name of a parameter.
    if re.search(r"(?:\A|&)[^=&]*@", parts.query) or ("@" in parts.query and parts.netloc.endswith(":")):
        raise _invalid("its password contains a question mark. Percent-encode it")
    # A plus sign in a password is not a space.
    query = dict(parse_qsl(parts.query.replace("+", "%2B"))) | overrides
    for name in NODE_ONLY_PARAMETERS:
        query.pop(name, None)
    options: dict[str, Any] = {
        "username": query.pop("username", unquote(parts.username or "")) or None,
        "password": query.pop("password", unquote(parts.password or "")) or None,
        "socket_timeout": max(_take_seconds(query, "commandTimeout"), COMMAND_SECONDS_MIN),
        "socket_connect_timeout": _take_seconds(query, "connectTimeout"),
    }
    may_use_module = query.pop("native", "auto") != "off"
    if tls := _take_tls(query, is_default=scheme == "valkeys"):
        if scheme == "unix":
            raise _invalid("a Unix socket cannot use TLS")
        options |= tls
    if scheme == "unix":
        return Server(f"unix://{parts.path}?{urlencode(query)}", options, may_use_module)
    # Without probes, a NAT or a load balancer forgets an idle connection. macOS has its own name for the delay.
    idle = getattr(socket, "TCP_KEEPIDLE", getattr(socket, "TCP_KEEPALIVE", None))
    options |= {"socket_keepalive": True, "socket_keepalive_options": {idle: KEEP_ALIVE_SECONDS} if idle else {}}
    host = query.pop("host", parts.hostname or "localhost")
    address = f"{f'[{host}]' if ':' in host else host}:{query.pop('port', port or 6379)}"
    return Server(f"valkey{'s' if tls else ''}://{address}{parts.path}?{urlencode(query)}", options, may_use_module)


def _env_value(given: str) -> str:
    """Drops what surrounds a value that was copied from a .env file, a YAML file or a terminal."""
    lines = re.sub(r"\\\r?\n", " ", given).splitlines()
    text = "\n".join(line for line in lines if not line.lstrip().startswith("#")).strip()
    text = re.sub(rf"\A(?:\$\s+)?(?:{VARIABLE})?", "", text)
    if "\n" in text:
        raise _invalid("it has several lines. Pass the value of one variable")
    text = re.sub(r"\A(?!unix:|/)(\S+)\s+#[^@]*\Z", r"\1", text)
    return re.sub(r"\A([\"'`])(.*)\1\Z", r"\2", text).strip()


def _read_form(text: str) -> tuple[str, dict[str, str]]:
    """Returns an address and the parameters that override its own."""
    if command := re.fullmatch(r"(?:redis|valkey)-cli\s(.*)", text):
        return _read_command(command[1])
    if re.match(r"[\w.-]+(?::\d+)?,\s*\w+=", text):
        return _read_azure_settings(text)
    return text, {}


def _read_command(flags: str) -> tuple[str, dict[str, str]]:
    words = (word[2] if word[1] else word[0] for word in re.finditer(r"([\"'])(.*?)\1(?!\S)|\S+", flags))
    values: dict[str, str] = {}
    for flag in words:
        if flag in CLI_FLAGS and (value := next(words, None)) is not None:
            values[CLI_FLAGS[flag]] = value
        elif flag == "--tls":
            values["tls"] = "true"
        elif flag == "--insecure":
            values["ssl_cert_reqs"] = "none"
        elif flag != "--no-auth-warning":
            raise _invalid(f"the supported redis-cli flags are {', '.join(CLI_FLAGS)}, --tls and --insecure")
    if "tls" not in values:
        values.pop("ssl_cert_reqs", None)
    return values.pop("url", "localhost"), values


def _read_azure_settings(text: str) -> tuple[str, dict[str, str]]:
    address, *settings = (part.strip() for part in text.split(","))
    values: dict[str, str] = {}
    for name, _, value in (setting.partition("=") for setting in settings if setting):
        if name.lower() in AZURE_SETTINGS:
            values[AZURE_SETTINGS[name.lower()]] = value
        elif name.lower() != "abortconnect":
            raise _invalid(f"the supported settings are {', '.join(AZURE_SETTINGS)}")
    has_tls_port = ":" not in address and values.get("tls", "").lower() == "true"
    return f"redis://{address}{':6380' if has_tls_port else ''}", values


def _with_scheme(text: str) -> str:
    if text.isdigit():
        return f"redis://localhost:{text}"
    if text.startswith("//"):
        return f"redis:{text}"
    if re.match(r"/[^?]*\.sock(?:et)?(?:\?|$)", text):
        return f"unix:{text}"
    return f"redis://{text}" if not text.startswith("unix:") and re.fullmatch(ADDRESS, text, re.I) else text


def _take_seconds(query: dict[str, str], name: str) -> float:
    ms = query.pop(f"{name}Ms", query.pop(name, "10000"))
    if not re.fullmatch(r"[1-9]\d{0,9}", ms):
        raise _invalid(f"{name} must be a number of milliseconds")
    return int(ms) / 1000


def _take_tls(query: dict[str, str], *, is_default: bool) -> dict[str, Any]:
    """Returns the TLS options, or none without TLS."""
    switch = query.pop("tls", query.pop("ssl", str(is_default))).lower()
    if switch not in ("true", "1", "false", "0"):
        raise _invalid("tls must be true or false")
    if switch in ("false", "0") and "ssl_cert_reqs" not in query:
        return {}
    check = query.pop("ssl_cert_reqs", "required").lower().removeprefix("cert_")
    if check not in ("none", "optional", "required"):
        raise _invalid("ssl_cert_reqs must be none or required")
    # By default, valkey-py accepts a trusted certificate that was issued for any host.
    return {"ssl_cert_reqs": check, "ssl_check_hostname": check != "none"}


def _invalid(reason: str) -> EchoMQError:
    return EchoMQError("invalid_connection", f"Invalid connection URL: {reason}")
