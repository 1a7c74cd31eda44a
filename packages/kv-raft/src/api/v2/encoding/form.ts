// Parses query strings and form bodies like net/url in the Go version of etcd 2.3: "&" or ";"
// separates pairs, "+" is a space, an invalid escape is an error, and the first value of a name
// wins.

type FormResult =
  | { readonly ok: true; readonly values: ReadonlyMap<string, string> }
  | { readonly ok: false; readonly message: string };

const noValues: ReadonlyMap<string, string> = new Map();

/** Returns the first value of each name, or Go's error message. */
export function parseForm(text: string): FormResult {
  if (text === '') return { ok: true, values: noValues };
  const values = new Map<string, string>();
  const separator = text.includes(';') ? /[&;]/g : /&/g;
  let start = 0;
  /**
   * The index of the next "=" at or after `start`. Caching it avoids a quadratic search, which
   * would take minutes for a large form whose names have no values.
   */
  let equalsIndex = -1;
  while (start <= text.length) {
    separator.lastIndex = start;
    const end = separator.exec(text)?.index ?? text.length;
    if (end > start) {
      if (equalsIndex < start) equalsIndex = text.indexOf('=', start);
      if (equalsIndex < 0) equalsIndex = text.length;
      const name = unescape(text.slice(start, Math.min(equalsIndex, end)), true);
      const value = equalsIndex >= end ? '' : unescape(text.slice(equalsIndex + 1, end), true);
      if (typeof name === 'object') return { ok: false, message: name.message };
      if (typeof value === 'object') return { ok: false, message: value.message };
      if (!values.has(name)) values.set(name, value);
    }
    start = end + 1;
  }
  return { ok: true, values };
}

/** Decodes percent escapes. Invalid UTF-8 becomes U+FFFD. */
export function unescape(
  text: string,
  plusIsSpace: boolean,
): string | { readonly message: string } {
  const encoded = plusIsSpace && text.includes('+') ? text.replaceAll('+', ' ') : text;
  const firstEscape = encoded.indexOf('%');
  if (firstEscape < 0) return encoded;
  const invalidEscape = /%(?![0-9a-fA-F]{2}).{0,2}/.exec(encoded);
  if (invalidEscape !== null)
    return { message: `invalid URL escape ${JSON.stringify(invalidEscape[0])}` };
  try {
    return decodeURIComponent(encoded);
  } catch {
    return decodeLossy(encoded);
  }
}

function decodeLossy(text: string): string {
  // In Latin-1, each character stands for one byte of the UTF-8 encoding.
  const bytes = Buffer.from(text)
    .toString('latin1')
    .replace(/%(..)/g, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  return Buffer.from(bytes, 'latin1').toString('utf8');
}
