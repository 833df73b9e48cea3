/** Hides the password of a connection that was passed in the wrong place, which an error would otherwise quote. */

/** A longer text is no connection, and only its start is searched. */
const CHARACTERS_MAX = 16_384;
const MEMBERS_MAX = 20;

/** Each finds a password in one of the ways to write a connection. Unescaped, it can hold any character. */
const PASSWORDS = [
  // A URL, where a user name without a colon is probably the password.
  /(?<=:\/\/[^:/@]{0,256}:).+(?=@)|(?<=:\/\/)[^:/@]+(?=@)/s,
  // Without a scheme, an empty user name or a port sets it apart from a tag such as user:ada@example.com.
  /(?<=^:).+(?=@)|(?<=^[\w.-]{1,256}:(?!\/\/)).+(?=@[^@]*:\d)/s,
  /(?<=password=).+/is,
  /(?<=-cli\s(?:.{0,500}\s)?(?:-a|--pass)\s).+/s,
];

/** Replaces the password in one value, such as an argument, with `***`. It would remove too much of a sentence. */
export function withoutPasswords(value: string): string {
  const start = value.slice(0, CHARACTERS_MAX);
  const hidden = PASSWORDS.reduce((text, pattern) => text.replace(pattern, "***"), start);
  return hidden === start ? value : hidden;
}

/** Whether a value is a connection with a password, or has one within `levels` of its first members. Never throws. */
export function holdsPassword(value: unknown, levels: number): boolean {
  if (typeof value === "string") return withoutPasswords(value) !== value;
  if (typeof value !== "object" || value === null || levels === 0 || ArrayBuffer.isView(value)) return false;
  try {
    const members = (Array.isArray(value) ? value : Object.values(value)).slice(0, MEMBERS_MAX);
    return Boolean(Reflect.get(value, "password")) || members.some((member) => holdsPassword(member, levels - 1));
  } catch {
    return false;
  }
}
