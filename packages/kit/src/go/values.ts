// Parses numbers and durations as Go's flags do, and formats JSON as Go does (Go packages
// "strconv", "time" and "encoding/json").

/**
 * Go's strconv.ParseUint with base 0. Accepts decimal, hexadecimal (0x) and octal (leading 0)
 * numbers up to 2^53 - 1.
 */
export function parseGoUnsigned(text: string): number | undefined {
  if (!/^(0[xX][0-9a-fA-F]+|0[0-7]*|[1-9]\d*)$/.test(text)) return undefined;
  const octal = /^0[0-7]+$/.test(text);
  const value = octal ? parseInt(text, 8) : Number(text);
  return Number.isSafeInteger(value) ? value : undefined;
}

/** Like `parseGoUnsigned`, but accepts a sign. */
export function parseGoInteger(text: string): number | undefined {
  const value = parseGoUnsigned(text.replace(/^[+-]/, ''));
  return value === undefined || !text.startsWith('-') ? value : -value;
}

const msPerUnit: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  // The micro sign and the Greek letter mu, which look the same.
  '\u00b5s': 1e-3,
  '\u03bcs': 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
};
const durationPartPattern = /(\d+\.?\d*|\.\d+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h)/g;

/** Go's time.ParseDuration. Returns milliseconds. */
export function parseGoDuration(text: string): number | undefined {
  const amount = text.replace(/^[+-]/, '');
  if (amount === '0') return 0;
  if (amount === '' || amount.replace(durationPartPattern, '') !== '') return undefined;
  let sum = 0;
  for (const [, number = '', unit = ''] of amount.matchAll(durationPartPattern)) {
    sum += Number(number) * (msPerUnit[unit] ?? 0);
  }
  return text.startsWith('-') ? -sum : sum;
}

/** Formats a duration as Go does: 919.052304ms, 1m50.75s, 2h0m3s. */
export function formatGoDuration(milliseconds: number): string {
  if (milliseconds <= 0) return '0s';
  if (milliseconds < 1000) return `${milliseconds}ms`;
  const seconds = milliseconds / 1000;
  const hours = Math.floor(seconds / 3600);
  const minutes = Math.floor((seconds % 3600) / 60);
  const remainingSeconds = Number((seconds % 60).toFixed(3));
  const prefix = hours > 0 ? `${hours}h${minutes}m` : minutes > 0 ? `${minutes}m` : '';
  return `${prefix}${remainingSeconds}s`;
}

const goEscapes: Readonly<Record<string, string>> = {
  '\\b': '\\u0008',
  '\\f': '\\u000c',
  '<': '\\u003c',
  '>': '\\u003e',
  '&': '\\u0026',
  '\u2028': '\\u2028',
  '\u2029': '\\u2029',
};

/** Serializes JSON with Go's escaping, for values that Go programs compare byte for byte. */
export function stringifyGoJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /\\.|[<>&\u2028\u2029]/g,
    (match) => goEscapes[match] ?? match,
  );
}
