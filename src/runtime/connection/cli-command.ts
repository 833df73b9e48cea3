/** Reads a `redis-cli` or `valkey-cli` command line, which providers print as the way to connect. */

const VALUED: ReadonlyMap<string, string> = new Map([
  ["-u", "url"],
  ["-h", "host"],
  ["-p", "port"],
  ["-n", "db"],
  ["-a", "password"],
  ["--pass", "password"],
  ["--user", "username"],
]);

/** The flags that {@link readCliFlags} accepts. */
export const CLI_FLAGS: readonly string[] = [...VALUED.keys(), "-c", "--tls", "--insecure", "--no-auth-warning"];

/** Returns a URL and options, or `undefined` if a flag is unknown or lacks its value. */
export function readCliFlags(flags: string): ({ url: string } & Record<string, unknown>) | undefined {
  const words = [...flags.matchAll(/(["'])(.*?)\1(?!\S)|\S+/g)].map((match) => match[2] ?? match[0]);
  const values: Record<string, string> = {};
  const switches = new Set<string>();
  for (let flag = words.shift(); flag !== undefined; flag = words.shift()) {
    const name = VALUED.get(flag);
    const value = name === undefined ? "" : words.shift();
    if (!CLI_FLAGS.includes(flag) || value === undefined) return undefined;
    if (name === undefined) switches.add(flag);
    else values[name] = value;
  }
  const tls = switches.has("--insecure") ? { rejectUnauthorized: false } : true;
  const { url, ...options } = addressed(values);
  return {
    ...options,
    url: switches.has("-c") ? url.replace("://", "-cluster://") : url,
    ...(switches.has("--tls") ? { tls } : {}),
  };
}

function addressed(values: Record<string, string>): { url: string } {
  const { url, host = "localhost", port = "6379", ...rest } = values;
  if (url !== undefined) return { ...values, url };
  return { ...rest, url: `redis://${host.includes(":") ? `[${host}]` : host}:${port}` };
}
