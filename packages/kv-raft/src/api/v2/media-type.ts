// Parses Content-Type headers like Go's mime.ParseMediaType. Its error messages are reproduced
// because they appear in responses.

export type MediaTypeResult =
  | { readonly ok: true; readonly type: string }
  | { readonly ok: false; readonly message: string };

const notParameter: MediaTypeResult = { ok: false, message: 'mime: invalid media parameter' };
/** A token is ASCII without spaces or tspecials (RFC 1521 and RFC 2045). */
const token = /^[!#$%&'*+\-.^_`|~0-9A-Za-z{}]+/;
/**
 * A quoted string. A backslash escapes only tspecials and is otherwise literal. The alternatives
 * are mutually exclusive, so that a header cannot cause catastrophic backtracking.
 */
const quoted = /^"(?:[^"\\\r\n]|\\[()<>@,;:\\"/[\]?=]|\\(?![()<>@,;:\\"/[\]?=]))*"/;

/** Returns the lowercase media type without its parameters, or an error message. */
export function parseMediaType(header: string): MediaTypeResult {
  const semicolon = header.indexOf(';');
  const type = (semicolon < 0 ? header : header.slice(0, semicolon)).trim().toLowerCase();
  const message = wrongType(type);
  if (message !== undefined) return { ok: false, message };
  return semicolon < 0 ? { ok: true, type } : checkParameters(header.slice(semicolon), type);
}

function wrongType(type: string): string | undefined {
  const main = token.exec(type)?.[0] ?? '';
  if (main === '') return 'mime: no media type';
  const rest = type.slice(main.length);
  if (rest === '') return undefined;
  if (!rest.startsWith('/')) return 'mime: expected slash after first token';
  const subtype = token.exec(rest.slice(1))?.[0] ?? '';
  if (subtype === '') return 'mime: expected token after slash';
  if (subtype.length + 1 < rest.length) return 'mime: unexpected content after media subtype';
  return undefined;
}

/** `text` starts with a semicolon. */
function checkParameters(text: string, type: string): MediaTypeResult {
  const names = new Set<string>();
  let rest = text.trimStart();
  while (rest !== '') {
    if (rest.trim() === ';') break;
    const name = rest.startsWith(';') ? token.exec(rest.slice(1).trimStart())?.[0] : undefined;
    if (name === undefined) return notParameter;
    const assigned = rest.slice(1).trimStart().slice(name.length).trimStart();
    if (!assigned.startsWith('=')) return notParameter;
    const value = assigned.slice(1).trimStart();
    const given = (value.startsWith('"') ? quoted : token).exec(value)?.[0];
    if (given === undefined) return notParameter;
    if (names.has(name.toLowerCase())) {
      return { ok: false, message: 'mime: duplicate parameter name' };
    }
    names.add(name.toLowerCase());
    rest = value.slice(given.length).trimStart();
  }
  return { ok: true, type };
}
