/** The request as the browser sent it, so that an `authorize` hook can build a return address from its URL. */

/** Restores the mount path that Express removes, and the `https` that a proxy terminated. */
export function publicRequest(request: Request, native: unknown): Request {
  const url = new URL(request.url);
  const { originalUrl } = (native ?? {}) as { originalUrl?: unknown };
  const path = typeof originalUrl === "string" && originalUrl.startsWith("/") ? originalUrl : url.pathname + url.search;
  const isSecure = /^https\b/i.test(request.headers.get("X-Forwarded-Proto") ?? "");
  const href = `${isSecure ? "https:" : url.protocol}//${url.host}${path}`;
  return href === url.href ? request : new Request(href, { method: request.method, headers: request.headers });
}
