/** Shortens text without splitting a word. */

/** A longer run without a space, such as a URL or JSON, is split after all. */
const WORD_CHARACTERS_MAX = 40;

/** Returns the start of `text`, in at most `characters`. */
export function cutAtWord(text: string, characters: number): string {
  if (text.length <= characters) return text;
  const space = text.lastIndexOf(" ", characters);
  return text.slice(0, characters - space > WORD_CHARACTERS_MAX ? characters : space);
}
