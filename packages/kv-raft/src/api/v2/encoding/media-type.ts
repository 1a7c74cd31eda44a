// Parses Content-Type headers like Go's mime.ParseMediaType. Its error messages are reproduced
// because they appear in responses.

export type MediaTypeResult =
  | { readonly ok: true; readonly type: string }
  | { readonly ok: false; readonly message: string };

const invalidParameter: MediaTypeResult = { ok: false, message: 'mime: invalid media parameter' };
/** A token is ASCII without spaces or tspecials (RFC 1521 and RFC 2045). */
const tokenPattern = /^[!#$%&'*+\-.^_`|~0-9A-Za-z{}]+/;
/**
 * Matches a quoted string, in which a backslash escapes only special characters such as `"` and
 * `;`. The alternatives are mutually exclusive, to prevent catastrophic backtracking.
 */
const quotedStringPattern = /^"(?:[^"\\\r\n]|\\[()<>@,;:\\"/[\]?=]|\\(?![()<>@,;:\\"/[\]?=]))*"/;

/** Returns the lowercase media type without its parameters, or an error message. */
export function parseMediaType(header: string): MediaTypeResult {
  const semicolon = header.indexOf(';');
  const type = (semicolon < 0 ? header : header.slice(0, semicolon)).trim().toLowerCase();
  const message = validateType(type);
  if (message !== undefined) return { ok: false, message };
  return semicolon < 0 ? { ok: true, type } : checkParameters(header.slice(semicolon), type);
}

function validateType(type: string): string | undefined {
  const mainType = tokenPattern.exec(type)?.[0] ?? '';
  if (mainType === '') return 'mime: no media type';
  const rest = type.slice(mainType.length);
  if (rest === '') return undefined;
  if (!rest.startsWith('/')) return 'mime: expected slash after first token';
  const subtype = tokenPattern.exec(rest.slice(1))?.[0] ?? '';
  if (subtype === '') return 'mime: expected token after slash';
  if (subtype.length + 1 < rest.length) return 'mime: unexpected content after media subtype';
  return undefined;
}

/** `text` starts at the first semicolon. */
function checkParameters(text: string, type: string): MediaTypeResult {
  const names = new Set<string>();
  let rest = text.trimStart();
  while (rest !== '') {
    if (rest.trim() === ';') break;
    const name = rest.startsWith(';')
      ? tokenPattern.exec(rest.slice(1).trimStart())?.[0]
      : undefined;
    if (name === undefined) return invalidParameter;
    const afterName = rest.slice(1).trimStart().slice(name.length).trimStart();
    if (!afterName.startsWith('=')) return invalidParameter;
    const value = afterName.slice(1).trimStart();
    const rawValue = (value.startsWith('"') ? quotedStringPattern : tokenPattern).exec(value)?.[0];
    if (rawValue === undefined) return invalidParameter;
    if (names.has(name.toLowerCase())) {
      return { ok: false, message: 'mime: duplicate parameter name' };
    }
    names.add(name.toLowerCase());
    rest = value.slice(rawValue.length).trimStart();
  }
  return { ok: true, type };
}
