// Encodes JSON as Go does. <, > and & are escaped, and control characters other than \t, \r and
// newline become \u00XX. U+FFFD is escaped too, because it stands for bytes that were not valid
// UTF-8.

/** A negated list of the safe characters, which V8 scans a third faster than a list of the unsafe ones. */
const needsEscape = /[^ !#-%'-;=?-[\]-~\u0080-\u2027\u202a-\ufffc\ufffe\uffff]/;
const escapePattern = /[<>&\u2028\u2029\ufffd]|\\[bf\\"]/g;

/**
 * Characters that `JSON.stringify` does not escape. V8 replaces with a fixed string many times
 * faster than with a callback.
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
export function goString(text: string): string {
  if (!needsEscape.test(text)) return `"${text}"`;
  // `JSON.stringify` would write these as \b and \f, unlike Go.
  if (text.includes('\b') || text.includes('\f')) return goJson(text);
  let json = JSON.stringify(text);
  for (const [character, escape] of extraEscapes) json = json.replace(character, escape);
  return json;
}

/** Encodes any value. Use it for responses that are not on the hot path. */
export function goJson(value: unknown): string {
  return JSON.stringify(value).replace(escapePattern, escapeMatch);
}

/** Looks up a field of a parsed object case-insensitively, as Go's decoder does. */
export function goField(parsed: unknown, name: string): unknown {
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
