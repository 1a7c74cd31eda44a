// Reproduces the syntax error messages of Go's JSON decoder (encoding/json, scanner.go), which
// clients and users recognize.

const literals: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' };
/** Maximum nesting depth, well within the stack's capacity. Go allows 10,000. */
const depthMax = 1_000;
const tooShort = 'unexpected end of JSON input';

class NotJson extends Error {}

/** Returns Go's error message for a text that `JSON.parse` has rejected. */
export function goJsonError(text: string): string {
  try {
    const end = skipBlanks(text, skipValue(text, 0, 0));
    if (end < text.length) fail(text, end, 'after top-level value');
    return 'invalid character in JSON input';
  } catch (error) {
    if (error instanceof NotJson) return error.message;
    throw error;
  }
}

/** Each `skip` function takes a start offset and returns the offset just after the skipped text. */
function skipValue(text: string, start: number, depth: number): number {
  if (depth > depthMax) throw new NotJson('exceeded max depth');
  const at = skipBlanks(text, start);
  const first = text[at] ?? '';
  if (first === '{') return skipObject(text, at + 1, depth + 1);
  if (first === '[') return skipArray(text, at + 1, depth + 1);
  if (first === '"') return skipString(text, at + 1);
  if (first === '-' || /^\d/.test(first)) return skipNumber(text, at);
  const literal = literals[first];
  if (literal === undefined) return fail(text, at, 'looking for beginning of value');
  for (let i = 1; i < literal.length; i += 1) {
    const wanted = literal[i] ?? '';
    if (text[at + i] !== wanted) {
      fail(`${text} `, at + i, `in literal ${literal} (expecting '${wanted}')`);
    }
  }
  return at + literal.length;
}

function skipObject(text: string, start: number, depth: number): number {
  let at = skipBlanks(text, start);
  if (text[at] === '}') return at + 1;
  for (;;) {
    if (text[at] !== '"') fail(text, at, 'looking for beginning of object key string');
    at = skipBlanks(text, skipString(text, at + 1));
    if (text[at] !== ':') fail(text, at, 'after object key');
    at = skipBlanks(text, skipValue(text, at + 1, depth));
    if (text[at] === '}') return at + 1;
    if (text[at] !== ',') fail(text, at, 'after object key:value pair');
    at = skipBlanks(text, at + 1);
  }
}

function skipArray(text: string, start: number, depth: number): number {
  let at = skipBlanks(text, start);
  if (text[at] === ']') return at + 1;
  for (;;) {
    at = skipBlanks(text, skipValue(text, at, depth));
    if (text[at] === ']') return at + 1;
    if (text[at] !== ',') fail(text, at, 'after array element');
    at += 1;
  }
}

function skipString(text: string, start: number): number {
  for (let at = start; ; at += 1) {
    const character = text[at] ?? '';
    if (character === '"') return at + 1;
    if (character < ' ') fail(text, at, 'in string literal');
    if (character !== '\\') continue;
    at += 1;
    if (text[at] === 'u') {
      for (let i = 1; i <= 4; i += 1) {
        if (!/^[0-9a-f]/i.test(text[at + i] ?? ''))
          fail(text, at + i, 'in \\u hexadecimal character escape');
      }
      at += 4;
    } else if (!/^[bfnrt\\/"]/.test(text[at] ?? '')) {
      fail(text, at, 'in string escape code');
    }
  }
}

function skipNumber(text: string, start: number): number {
  let at = text[start] === '-' ? start + 1 : start;
  if (!isDigit(text, at)) fail(`${text} `, at, 'in numeric literal');
  at = text[at] === '0' ? at + 1 : skipDigits(text, at);
  if (text[at] === '.') {
    if (!isDigit(text, at + 1)) fail(`${text} `, at + 1, 'after decimal point in numeric literal');
    at = skipDigits(text, at + 1);
  }
  if (text[at] !== 'e' && text[at] !== 'E') return at;
  at += text[at + 1] === '+' || text[at + 1] === '-' ? 2 : 1;
  if (!isDigit(text, at)) fail(`${text} `, at, 'in exponent of numeric literal');
  return skipDigits(text, at);
}

function isDigit(text: string, at: number): boolean {
  return /^\d/.test(text[at] ?? '');
}

function skipDigits(text: string, start: number): number {
  let at = start;
  while (isDigit(text, at)) at += 1;
  return at;
}

function skipBlanks(text: string, start: number): number {
  let at = start;
  while (/^[ \t\r\n]/.test(text[at] ?? '')) at += 1;
  return at;
}

function fail(text: string, at: number, context: string): never {
  const code = text.codePointAt(at);
  if (code === undefined) throw new NotJson(tooShort);
  throw new NotJson(`invalid character ${quote(String.fromCodePoint(code))} ${context}`);
}

function quote(character: string): string {
  if (character === "'") return "'\\''";
  if (character === '"') return `'"'`;
  return `'${JSON.stringify(character).slice(1, -1)}'`;
}
