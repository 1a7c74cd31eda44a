// Encodes JSON as Go does. <, > and & are escaped, and control characters other than \t, \r and
// newline become \u00XX. U+FFFD is escaped too, because it stands for bytes that were not valid
// UTF-8.

/**
 * Matches any character that needs escaping. It is written as a negated list of safe characters,
 * which V8 scans a third faster.
 */
const needsEscape = /[^ !#-%'-;=?-[\]-~\u0080-\u2027\u202a-\ufffc\ufffe\uffff]/;
const escapePattern = /[<>&\u2028\u2029\ufffd]|\\[bf\\"]/g;

/**
 * The characters that Go escapes but `JSON.stringify` does not. Each has its own pattern, because
 * V8 replaces with a fixed string much faster than with a callback.
 */
const extraEscapes = [
  [/</g, '\\u003c'],
  [/>/g, '\\u003e'],
  [/&/g, '\\u0026'],
  [/\u2028/g, '\\u2028'],
  [/\u2029/g, '\\u2029'],
  [/\ufffd/g, '\\ufffd'],
] as const;

/** Encodes a JSON string, including the quotes. */
export function toGoJsonString(text: string): string {
  if (!needsEscape.test(text)) return `"${text}"`;
  // `JSON.stringify` writes backspace and form feed as \b and \f, but Go writes \u0008 and \u000c.
  if (text.includes('\b') || text.includes('\f')) return toGoJson(text);
  let json = JSON.stringify(text);
  for (const [character, escape] of extraEscapes) json = json.replace(character, escape);
  return json;
}

/** Encodes any value as Go does. It is too slow for the hot path. */
export function toGoJson(value: unknown): string {
  return JSON.stringify(value).replace(escapePattern, escapeMatch);
}

/** Looks up a field of a parsed object case-insensitively, as Go's decoder does. */
export function getFieldIgnoringCase(parsed: unknown, name: string): unknown {
  if (typeof parsed !== 'object' || parsed === null) return undefined;
  const fields = parsed as Readonly<Record<string, unknown>>;
  const matchingKey = Object.keys(fields).find((key) => key.toLowerCase() === name.toLowerCase());
  return matchingKey === undefined ? undefined : fields[matchingKey];
}

function escapeMatch(match: string): string {
  if (match === '\\\\' || match === '\\"') return match;
  if (match === '\\b') return '\\u0008';
  if (match === '\\f') return '\\u000c';
  return `\\u${match.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
