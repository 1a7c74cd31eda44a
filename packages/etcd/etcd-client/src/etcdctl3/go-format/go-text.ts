// Formats and parses text as Go programs do. Bytes are represented as strings with one character
// per byte.

const escapes: Readonly<Record<string, string>> = {
  '\u0007': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '"': '\\"',
  '\\': '\\\\',
};

/** Quotes bytes like Go's `%q`, escaping everything that is not printable. */
export function quote(bytes: string): string {
  const text = bytes.replace(
    /([\u00c2-\u00df][\u0080-\u00bf]|[\u00e0-\u00ef][\u0080-\u00bf]{2}|[\u00f0-\u00f4][\u0080-\u00bf]{3})|[^]/g,
    (match, multibyte?: string) => {
      if (multibyte !== undefined) return quoteRune(multibyte);
      if (escapes[match] !== undefined) return escapes[match];
      return match >= ' ' && match <= '~' ? match : hexEscape(match);
    },
  );
  return `"${text}"`;
}

function quoteRune(bytes: string): string {
  const rune = Buffer.from(bytes, 'latin1').toString();
  if (rune.includes('\ufffd')) return Array.from(bytes, hexEscape).join('');
  if (/^[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(rune)) return bytes;
  const digits = (rune.codePointAt(0) ?? 0).toString(16);
  return digits.length > 4 ? `\\U${digits.padStart(8, '0')}` : `\\u${digits.padStart(4, '0')}`;
}

function hexEscape(byte: string): string {
  return `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

const escapePattern =
  /\\(?:x([0-9a-f]{2})|([0-7]{3})|u([0-9a-f]{4})|U([0-9a-f]{8})|([abfnrtv"\\]))/i;
const globalEscapePattern = new RegExp(escapePattern, 'gi');
const quotedStringPattern = new RegExp(`^"(?:[^"\\\\]|${escapePattern.source})*"$`, 'i');
const bytesByEscapeLetter = new Map(
  Object.entries(escapes).map(([byte, sequence]) => [sequence[1], byte]),
);

/** Returns the bytes of a double-quoted Go string, or undefined if `text` is not one. */
export function unquote(text: string): string | undefined {
  if (!quotedStringPattern.test(text)) return undefined;
  return text
    .slice(1, -1)
    .replace(
      globalEscapePattern,
      (_, hex?: string, octal?: string, short?: string, long?: string, letter?: string) => {
        if (letter !== undefined) return bytesByEscapeLetter.get(letter) ?? letter;
        const rune = short ?? long;
        if (rune === undefined) {
          return String.fromCharCode(Number.parseInt(hex ?? octal ?? '', hex ? 16 : 8) % 256);
        }
        return Buffer.from(String.fromCodePoint(Number.parseInt(rune, 16))).toString('latin1');
      },
    );
}

/** Formats bytes as `--hex` prints them. */
export function formatHex(bytes: string): string {
  return Array.from(bytes, hexEscape).join('');
}

/** Formats a short duration as Go does, for example `2.345678ms`. */
export function formatGoDuration(ms: number): string {
  const [value, unit] = ms >= 1_000 ? [ms / 1_000, 's'] : ms >= 1 ? [ms, 'ms'] : [ms * 1_000, 'µs'];
  return `${Number(value.toFixed(unit === 'µs' ? 3 : 6))}${unit}`;
}

/** Formats a human-readable size, such as `33 kB` or `1.2 MB`. */
export function formatSize(bytes: number): string {
  if (bytes < 10) return `${bytes} B`;
  const power = Math.min(6, Math.floor(Math.log10(bytes) / 3));
  const value = Math.floor((bytes / 1_000 ** power) * 10 + 0.5) / 10;
  return `${value < 10 ? value.toFixed(1) : value.toFixed(0)} ${['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'][power] ?? ''}`;
}
