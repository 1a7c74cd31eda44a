// Reproduces the syntax error messages of Go's JSON decoder (encoding/json, scanner.go), which
// clients and users recognize.

const literals: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' };
/** Maximum nesting depth, well within the stack's capacity. Go allows 10,000. */
const depthMax = 1_000;
const unexpectedEndMessage = 'unexpected end of JSON input';

class JsonSyntaxError extends Error {}

/** Returns Go's error message for a text that `JSON.parse` has rejected. */
export function goJsonError(text: string): string {
  try {
    const end = skipWhitespace(text, skipValue(text, 0, 0));
    if (end < text.length) fail(text, end, 'after top-level value');
    return 'invalid character in JSON input';
  } catch (error) {
    if (error instanceof JsonSyntaxError) return error.message;
    throw error;
  }
}

/**
 * Skips one JSON value. Like the other `skip` functions, it takes a start offset and returns the
 * offset just after the skipped text.
 */
function skipValue(text: string, start: number, depth: number): number {
  if (depth > depthMax) throw new JsonSyntaxError('exceeded max depth');
  const offset = skipWhitespace(text, start);
  const first = text[offset] ?? '';
  if (first === '{') return skipObject(text, offset + 1, depth + 1);
  if (first === '[') return skipArray(text, offset + 1, depth + 1);
  if (first === '"') return skipString(text, offset + 1);
  if (first === '-' || /^\d/.test(first)) return skipNumber(text, offset);
  const literal = literals[first];
  if (literal === undefined) return fail(text, offset, 'looking for beginning of value');
  for (let i = 1; i < literal.length; i += 1) {
    const expected = literal[i] ?? '';
    if (text[offset + i] !== expected) {
      fail(`${text} `, offset + i, `in literal ${literal} (expecting '${expected}')`);
    }
  }
  return offset + literal.length;
}

function skipObject(text: string, start: number, depth: number): number {
  let offset = skipWhitespace(text, start);
  if (text[offset] === '}') return offset + 1;
  for (;;) {
    if (text[offset] !== '"') fail(text, offset, 'looking for beginning of object key string');
    offset = skipWhitespace(text, skipString(text, offset + 1));
    if (text[offset] !== ':') fail(text, offset, 'after object key');
    offset = skipWhitespace(text, skipValue(text, offset + 1, depth));
    if (text[offset] === '}') return offset + 1;
    if (text[offset] !== ',') fail(text, offset, 'after object key:value pair');
    offset = skipWhitespace(text, offset + 1);
  }
}

function skipArray(text: string, start: number, depth: number): number {
  let offset = skipWhitespace(text, start);
  if (text[offset] === ']') return offset + 1;
  for (;;) {
    offset = skipWhitespace(text, skipValue(text, offset, depth));
    if (text[offset] === ']') return offset + 1;
    if (text[offset] !== ',') fail(text, offset, 'after array element');
    offset += 1;
  }
}

function skipString(text: string, start: number): number {
  for (let offset = start; ; offset += 1) {
    const character = text[offset] ?? '';
    if (character === '"') return offset + 1;
    if (character < ' ') fail(text, offset, 'in string literal');
    if (character !== '\\') continue;
    offset += 1;
    if (text[offset] === 'u') {
      for (let i = 1; i <= 4; i += 1) {
        if (!/^[0-9a-f]/i.test(text[offset + i] ?? ''))
          fail(text, offset + i, 'in \\u hexadecimal character escape');
      }
      offset += 4;
    } else if (!/^[bfnrt\\/"]/.test(text[offset] ?? '')) {
      fail(text, offset, 'in string escape code');
    }
  }
}

function skipNumber(text: string, start: number): number {
  let offset = text[start] === '-' ? start + 1 : start;
  if (!isDigit(text, offset)) fail(`${text} `, offset, 'in numeric literal');
  offset = text[offset] === '0' ? offset + 1 : skipDigits(text, offset);
  if (text[offset] === '.') {
    if (!isDigit(text, offset + 1))
      fail(`${text} `, offset + 1, 'after decimal point in numeric literal');
    offset = skipDigits(text, offset + 1);
  }
  if (text[offset] !== 'e' && text[offset] !== 'E') return offset;
  offset += text[offset + 1] === '+' || text[offset + 1] === '-' ? 2 : 1;
  if (!isDigit(text, offset)) fail(`${text} `, offset, 'in exponent of numeric literal');
  return skipDigits(text, offset);
}

function isDigit(text: string, offset: number): boolean {
  return /^\d/.test(text[offset] ?? '');
}

function skipDigits(text: string, start: number): number {
  let offset = start;
  while (isDigit(text, offset)) offset += 1;
  return offset;
}

function skipWhitespace(text: string, start: number): number {
  let offset = start;
  while (/^[ \t\r\n]/.test(text[offset] ?? '')) offset += 1;
  return offset;
}

function fail(text: string, offset: number, context: string): never {
  const code = text.codePointAt(offset);
  if (code === undefined) throw new JsonSyntaxError(unexpectedEndMessage);
  throw new JsonSyntaxError(`invalid character ${quote(String.fromCodePoint(code))} ${context}`);
}

function quote(character: string): string {
  if (character === "'") return "'\\''";
  if (character === '"') return `'"'`;
  return `'${JSON.stringify(character).slice(1, -1)}'`;
}
