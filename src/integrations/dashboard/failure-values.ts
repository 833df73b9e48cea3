/**
 * Finds the parts of an error message that may vary from job to job, such as request IDs and order numbers.
 *
 * Only what is clearly data gets masked. What could be either data or a code is doubtful: `failure-cause.ts` decides on
 * it by comparing many messages.
 */

/** Replaces a value that is clearly data. */
export const MASK = "…";

/** An email address, Base64, a date or time, a mask, or a word with its inner dots. */
const TOKEN =
  /[\w.+-]{1,64}@[\w.-]+|[A-Za-z\d+/]{22,200}=(?![\w"'])=?|\d{4}-\d\d-\d\d(?:[T ]\d[\d:.]+Z?)?(?![\w-])|\d\d:\d\d:\d\d|[…⋯]|[\w-]+(?:\.[\w-]+)*/g;

/** An address, Base64, a time, a duration or size, long hexadecimal as in a UUID, an ID like Stripe's, or a CUID. */
const DATA = [
  /[@:…⋯]|=$|^\d{4}-\d\d-\d\d|^\d+(?:\.\d+){3}$|^(?:[\d.]+(?:ms|[smh]|[kmg]i?b))+$|[\da-f]{12}/i,
  /^(?:req|cus|ch|pi|pm|sub|in|evt|acct|txn|msg|org)[_-](?=.*[A-Z])[A-Za-z\d]{14,}$|^(?=.*\d)[a-z\d]{20,}$/,
];

/** Such as `ERR_HTTP2_ERROR`, `card_declined`, `P2002`, `40P01`, SMTP's `5.1.1`, or the name of an error class. */
const CODE = [
  /^(?!.*\d{3})(?:[A-Z\d]+(?:_[A-Z\d]+)+|[a-z]+\d?(?:_\d?[a-z]+\d?)+)$|(?:Error|Exception)$/,
  /^(?:[A-Z]{1,3}\d{1,5}|\d\d[A-Z]\d\d|(?:\d{3}-)?[245]\.\d+\.\d+|(?:ORA|ERR)-\d+|0x[\dA-Fa-f]{1,8})$/,
];
export const STATUS = /^[45]\d\d$/;

/** What comes before a code, and before a number that is a code. */
const CODE_LABEL = /(?:code|status|sqlstate|errno|signal|reason|type)(?: is| of)?[\s\\"'`:=([]+$/i;
const NUMBER_LABEL = /(?:\Werror|http|smtp|returned|responded|replied)(?: with)?[\s\\"'`:=([]+$/i;

/** What comes before an ID, also in a key of PostgreSQL. */
const ID_LABEL = /(?:[\W_](?:id|ID|Id|sid|uuid)|[a-z](?:Id|ID))[\s\\"'`:=#([]+$|\)=\($/;

/** What comes before other data. A noun counts only without a colon, because "Cannot load order: 503" has a code. */
const DATA_LABEL = [
  /[\W_](?:number|ref|amount|created)[\s\\"'`:=#([]+$|[$€£+]$/,
  /\b(?:order|invoice|user|customer|account|request|job|item|row|record|entry|transaction|process) ["'#]?$/i,
  /\b(?:line|column|char|position|used|requested) $/i,
];
const UNIT = /^ ?(?:%|(?:ms|s|(?:milli)?seconds?|minutes?|bytes|tokens|[kmg]i?b)\b)/i;

/** What comes before a name that may be data: a quote, a path, an assignment or a failed lookup. */
const NAME_LABEL = /(?:["'`/=]|=\(|getaddrinfo \w+ )$/;

const CONTEXT_CHARACTERS = 30;
const VALUE_CHARACTERS_MAX = 60;

/** Splits a message into fixed text, at the even indexes, and the masked or doubtful values between them. */
export function splitAtValues(message: string): string[] {
  const parts: string[] = [];
  let from = 0;
  for (const { 0: word, index } of message.matchAll(TOKEN)) {
    const end = index + word.length;
    const before = message.slice(Math.max(0, index - CONTEXT_CHARACTERS), index);
    const kind = kindOf(word, { before, after: message.slice(end, end + CONTEXT_CHARACTERS) });
    if (kind === "fixed" || (kind === "doubtful" && word.length > VALUE_CHARACTERS_MAX)) continue;
    parts.push(message.slice(from, index), kind === "data" ? MASK : word);
    from = end;
  }
  return [...parts, message.slice(from)];
}

type Kind = "fixed" | "data" | "doubtful";

function kindOf(word: string, { before, after }: Record<"before" | "after", string>): Kind {
  const isCode = CODE.some((form) => form.test(word));
  const isOdd = /[\d@…⋯=]|^[a-z]+[_-](?=.*[A-Z])\w{12}/.test(word) || hasOddCase(word);
  if (!isOdd) return isCode || CODE_LABEL.test(before) ? "fixed" : kindOfName(word, before);
  if (DATA.some((form) => form.test(word)) || (!isCode && looksRandom(word)) || ID_LABEL.test(before)) return "data";
  const isNumber = /^-?[\d.]+$/.test(word);
  if (isNumber && UNIT.test(after)) return "data";
  if (CODE_LABEL.test(before) || (isNumber && NUMBER_LABEL.test(before))) return "fixed";
  const isLabelled = DATA_LABEL.some((label) => label.test(before));
  if (STATUS.test(word)) return isLabelled || /(?:[a-z] |[/#])$/i.test(before) ? "doubtful" : "fixed";
  if (isLabelled) return "data";
  const isBracketed = word.length <= 6 && /(?<!\w)[([]#?$/.test(before) && /^[)\]]/.test(after);
  return isCode || isBracketed ? "fixed" : "doubtful";
}

/** For a word that reads like one, which a random ID can do by chance. */
function kindOfName(word: string, before: string): Kind {
  if (/^[a-z]{12,}$/i.test(word) && ID_LABEL.test(before) && !/\w $/.test(before)) return "data";
  return NAME_LABEL.test(before) || (/[a-z][A-Z]/.test(word) && /\w $/.test(before)) ? "doubtful" : "fixed";
}

/** Whether it has small and capital letters side by side that do not spell words, as they do in `NoSuchKey`. */
function hasOddCase(word: string): boolean {
  if (!/[a-z][A-Z]|[A-Z]{2}[a-z]/.test(word)) return false;
  return (
    word.replace(/[A-Z]?[a-z]+/g, (piece) => (/[aeiouy]/i.test(piece) && piece.length > 1 ? "" : piece)).length > 2
  );
}

/** Whether it has many runs of digits, or is long, mixes its characters, and less than half of it could be words. */
function looksRandom(word: string): boolean {
  if ((word.match(/[a-z]\d/gi)?.length ?? 0) >= 4) return true;
  if (word.length < 10 || !(hasOddCase(word) || /\d[a-z]+\d+[a-z]|[a-z]\d+[a-z]+\d/i.test(word))) return false;
  const words = (word.match(/[A-Z]?[a-z]{2,}/g) ?? []).filter((piece) => piece.length > 2 && /[aeiouy]/i.test(piece));
  return words.join("").length < word.replace(/[\W_]/g, "").length / 2;
}
