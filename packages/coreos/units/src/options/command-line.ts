// Splits Exec lines and Environment= values as systemd does, handling whitespace, quotes, backslash
// escapes and $VARIABLES. No shell is involved. (systemd.service(5), COMMAND LINES)
import { UnitError } from '../files/unit-file.js';

export type ExecLine = {
  /** Set by the "-" prefix. A failure counts as success. */
  readonly ignoreFailure: boolean;
  /** Whether variables in `words` are expanded. The ":" prefix turns this off. */
  readonly expands: boolean;
  readonly path: string;
  /** Set by the "@" prefix. The name that the process sees as its argv[0]. */
  readonly argv0: string | undefined;
  /** The program's arguments, before expansion. */
  readonly words: readonly string[];
};

type Word = { readonly text: string; readonly isQuoted: boolean };

/**
 * Splits at whitespace. Quotes group words, and C escapes work both inside and outside them. Throws
 * on an unclosed quote.
 */
export function splitQuotedWords(text: string): string[] {
  return tokenize(text).map((word) => word.text);
}

function tokenize(text: string): Word[] {
  if (!/["'\\]/.test(text)) {
    const tokens = text.split(/\s+/).filter((word) => word !== '');
    return tokens.map((word) => ({ text: word, isQuoted: false }));
  }
  const words: Word[] = [];
  let word: string | undefined;
  let isQuoted = false;
  let quote = '';
  for (let i = 0; i < text.length; i += 1) {
    const char = text[i] ?? '';
    if (char === '\\') {
      const [value, length] = readEscape(text, i + 1);
      word = (word ?? '') + value;
      isQuoted = true;
      i += length;
    } else if (quote !== '') {
      if (char === quote) quote = '';
      else word = (word ?? '') + char;
    } else if (char === '"' || char === "'") {
      quote = char;
      isQuoted = true;
      word ??= '';
    } else if (/\s/.test(char)) {
      if (word !== undefined) words.push({ text: word, isQuoted });
      word = undefined;
      isQuoted = false;
    } else {
      word = (word ?? '') + char;
    }
  }
  if (quote !== '') throw new UnitError('E_UNIT_FILE', `unbalanced ${quote} in: ${text}`);
  if (word !== undefined) words.push({ text: word, isQuoted });
  return words;
}

/**
 * Parses an Exec line into commands, which are separated by a standalone `;`. Throws UnitError if a
 * command's path is not absolute, or if it has the unsupported "!" privilege prefix.
 */
export function parseExecLine(text: string, location: string): ExecLine[] {
  const commands: Word[][] = [[]];
  let words: Word[];
  try {
    words = tokenize(text);
  } catch (cause) {
    throw new UnitError('E_UNIT_FILE', `${location}: ${(cause as Error).message}`, { cause });
  }
  for (const word of words) {
    if (word.text === ';' && !word.isQuoted) commands.push([]);
    // `\;` stands for a literal semicolon. The tokenizer kept the backslash, as for any unknown escape.
    else commands.at(-1)?.push(word.text === '\\;' ? { ...word, text: ';' } : word);
  }
  return commands
    .filter((command) => command.length > 0)
    .map((command) => readCommand(command, text, location));
}

function readCommand(words: readonly Word[], text: string, location: string): ExecLine {
  const [first = '', ...rest] = words.map((word) => word.text);
  const prefix = /^[-@:+!]*/.exec(first)?.[0] ?? '';
  if (prefix.includes('!')) {
    const message = `${location}: the prefix "${prefix}" is not supported by the embedded supervisor`;
    throw new UnitError('E_UNIT_UNSUPPORTED', message);
  }
  const path = first.slice(prefix.length);
  if (!path.startsWith('/')) {
    throw new UnitError(
      'E_UNIT_FILE',
      `${location}: "${text}" does not begin with an absolute path`,
    );
  }
  const argv0 = prefix.includes('@') ? rest.shift() : undefined;
  if (prefix.includes('@') && argv0 === undefined) {
    throw new UnitError(
      'E_UNIT_FILE',
      `${location}: "@" needs a second argument, the process name`,
    );
  }
  const flags = { ignoreFailure: prefix.includes('-'), expands: !prefix.includes(':') };
  return { ...flags, path, argv0, words: rest };
}

/**
 * Expands variables in a command's arguments:
 * - `${X}` is replaced anywhere, and the result stays one argument.
 * - `$X` is replaced only as a whole argument, and expands to zero or more arguments.
 * - `$$` is a literal dollar sign.
 */
export function expandVariables(
  words: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): string[] {
  const valueOf = (name = ''): string =>
    Object.hasOwn(environment, name) ? (environment[name] ?? '') : '';
  return words.flatMap((word) => {
    const variableMatch = /^\$([A-Za-z_]\w*)$/.exec(word);
    if (variableMatch !== null) return splitLeniently(valueOf(variableMatch[1]));
    const expanded = word.replace(/\$\$|\$\{([A-Za-z_]\w*)\}/g, (match, name: string | undefined) =>
      match === '$$' ? '$' : valueOf(name),
    );
    return [expanded];
  });
}

/**
 * Splits a variable's value into words. The value is arbitrary text, so an unclosed quote falls
 * back to splitting at whitespace.
 */
function splitLeniently(text: string): string[] {
  try {
    return splitQuotedWords(text);
  } catch {
    return text.split(/\s+/).filter((word) => word !== '');
  }
}

/**
 * Parses an Environment= value such as `"A=b c" D=e` into name-value pairs, after applying `expand`
 * to each word.
 */
export function parseEnvironment(
  text: string,
  expand: (word: string) => string = (word) => word,
): readonly (readonly [string, string])[] {
  return splitQuotedWords(text).flatMap((raw) => {
    const word = expand(raw);
    const equals = word.indexOf('=');
    const isValidName = /^[A-Za-z_]\w*$/.test(word.slice(0, Math.max(0, equals)));
    return isValidName ? [[word.slice(0, equals), word.slice(equals + 1)] as const] : [];
  });
}

/**
 * Parses an EnvironmentFile= into name-value pairs. Quoted values may span lines, and a trailing
 * backslash joins lines. Comments and `export` lines are skipped, and variables are not expanded.
 * (systemd.exec(5))
 */
export function parseEnvironmentFile(text: string): readonly (readonly [string, string])[] {
  const pairs: (readonly [string, string])[] = [];
  let offset = 0;
  while (offset < text.length) {
    const end = text.indexOf('\n', offset);
    const line = text.slice(offset, end < 0 ? text.length : end);
    const [head, rawName = ''] = /^([^=]*)=[ \t]*/.exec(line) ?? [];
    const name = rawName.trim();
    if (head === undefined || /^([#;]|$)/.test(name)) {
      offset = end < 0 ? text.length : end + 1;
      continue;
    }
    const [value, next] = readValue(text, offset + head.length);
    if (/^[A-Za-z_]\w*$/.test(name)) pairs.push([name, value]);
    offset = next;
  }
  return pairs;
}

/** Returns the value that starts at `offset`, and the offset of the next line. */
function readValue(text: string, offset: number): readonly [string, number] {
  let value = '';
  let quote = '';
  /**
   * The end of the last quoted or escaped character in `value`. Trailing whitespace is trimmed only
   * after this position.
   */
  let protectedLength = 0;
  /** The end of the last unquoted, non-whitespace character in `value`. */
  let nonBlankLength = 0;
  let i = offset;
  for (; i < text.length; i += 1) {
    const char = text[i] ?? '';
    if (char === '\\' && quote !== "'") {
      i += 1;
      const next = text[i] ?? '';
      if (next === '\r' && text[i + 1] === '\n') i += 1;
      else if (next !== '\n') {
        value += quote === '"' && !'"\\`$'.includes(next) ? `\\${next}` : next;
        protectedLength = value.length;
      }
    } else if (quote !== '') {
      if (char === quote) quote = '';
      else value += char;
      protectedLength = value.length;
    } else if (char === '\n') {
      break;
    } else if (
      (char === '"' || char === "'") &&
      nonBlankLength <= protectedLength &&
      canOpenQuote(text, offset, i)
    ) {
      quote = char;
    } else {
      value += char;
      if (char.trim() !== '') nonBlankLength = value.length;
    }
  }
  const tail = value.slice(protectedLength).trimEnd();
  return [value.slice(0, protectedLength) + tail, i + 1];
}

/**
 * Whether the quote at `offset` opens a quoted string. It does so only at the start of the value,
 * or right after another quoted string.
 */
function canOpenQuote(text: string, from: number, offset: number): boolean {
  const precedingText = text.slice(from, offset).trimEnd();
  return precedingText === '' || /["']$/.test(precedingText);
}

const escapes: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  s: ' ',
  '\\': '\\',
  '"': '"',
  "'": "'",
};

/** Decodes the escape after a backslash. Returns its text and the number of characters consumed. */
function readEscape(text: string, offset: number): readonly [string, number] {
  const hexMatch =
    /^x([0-9a-fA-F]{2})/.exec(text.slice(offset, offset + 3)) ??
    /^u([0-9a-fA-F]{4})/.exec(text.slice(offset, offset + 5)) ??
    /^U([0-9a-fA-F]{8})/.exec(text.slice(offset, offset + 9));
  const octal = /^[0-7]{3}/.exec(text.slice(offset, offset + 3))?.[0];
  const code = octal === undefined ? parseInt(hexMatch?.[1] ?? '', 16) : parseInt(octal, 8);
  if (code > 0 && code <= 0x10ffff) {
    return [String.fromCodePoint(code), octal === undefined ? (hexMatch?.[0].length ?? 0) : 3];
  }
  const char = text[offset] ?? '';
  const simple = escapes[char];
  // An unknown escape is kept verbatim, including the backslash.
  return simple === undefined ? [`\\${char}`, 1] : [simple, 1];
}
