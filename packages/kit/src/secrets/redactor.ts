// Masks secrets in everything that Corral prints or saves for others to read. A `Redactor` finds the values that it
// has been told about, and anything that has the shape of a secret. Does no I/O.
import { unescape } from 'node:querystring';
import { isSecretSetting } from './names.js';
import { findSecretShapes } from './shapes.js';
import type { Span } from './shapes.js';

export const redactedText = '(not shown)';

/** Popular passwords of development setups, which are also ordinary words in logs. Shorter words need no entry. */
const commonWordPattern =
  /^(password|postgres(ql)?|rabbitmq|keycloak|wordpress|database|minioadmin|localhost|develop(ment|er)|production|cassandra|clickhouse|influxdb|(elastic|open)search|administrator)$/i;
const secretPathPattern = /secret|pass|pw|token|key|cred/i;
/** Longer values are searched for in pieces, because the size of a regular expression is limited. */
const piecePattern = /[^]{1,1000}(?=[^]{100}|$)|[^]+/gu;

export class Redactor {
  /** The patterns that find each known value. */
  readonly #secrets = new Map<string, readonly RegExp[]>();
  readonly #publicWords = new Set<string>();

  /** Adds a secret. Each of its lines is a secret too, because a log may put a prefix before each line. */
  addSecret(value: string): this {
    for (const line of `${value}\n${unescape(value)}`.split('\n').map((text) => text.trim()))
      if (line !== '' && !this.#secrets.has(line)) this.#secrets.set(line, createPatterns(line));
    return this;
  }

  /** Adds a name that logs have a reason to show. A secret with the same value is masked only as a password. */
  addPublicWord(word: string): this {
    this.#publicWords.add(word);
    return this;
  }

  /** Adds the secrets in a configuration file, a script or a command line. */
  addConfig(text: string): this {
    for (const span of findSecretShapes(text, { isConfig: true, isKnown: () => false }))
      this.addSecret(text.slice(...span));
    return this;
  }

  /** Like `addConfig`, but the path may show that the whole file is a secret. */
  addFile(path: string, text: string): this {
    const isOneWord = /^\S+$/.test(text.trim());
    if (path.startsWith('/run/secrets/') || (isOneWord && secretPathPattern.test(path)))
      this.addSecret(text);
    return this.addConfig(text);
  }

  addVariables(variables: Readonly<Record<string, string | undefined>>): this {
    for (const [name, value = ''] of Object.entries(variables)) {
      if (isSecretSetting(name, value)) this.addSecret(value);
      else if (/_(USER|USERNAME|DB|DATABASE)$/.test(name) && /^[\w-]+$/.test(value))
        this.addPublicWord(value);
      // etcdctl takes USER:PASSWORD.
      else if (/^ETCDCTL_USER/.test(name)) this.addSecret(/:(.*)/.exec(value)?.[1] ?? '');
      this.addConfig(value);
    }
    return this;
  }

  /** Masks a log or a message. */
  redact(text: string): string {
    return replaceSpans(text, this.#find(text, false));
  }

  /** Masks a configuration or a command line. The result has as many lines as `text`. */
  redactConfig(text: string): string {
    return replaceSpans(text, this.#find(text, true));
  }

  /** Masks a log that may not be valid UTF-8. Decoding it as Latin-1 preserves all other bytes. */
  redactBytes(data: Buffer): Buffer {
    return Buffer.from(this.redact(data.toString('latin1')), 'latin1');
  }

  /** Masks the strings in JSON-like data. Masking the serialized data instead could break its syntax. */
  redactStrings<T>(data: T): T {
    if (typeof data === 'string') return this.redact(data) as T;
    if (Array.isArray(data)) return data.map((item: unknown) => this.redactStrings(item)) as T;
    if (typeof data !== 'object' || data === null || 'toJSON' in data) return data;
    const entries = Object.entries(data).map(([key, value]) => [
      key,
      this.redactStrings<unknown>(value),
    ]);
    return Object.fromEntries(entries) as T;
  }

  /** Masks an error and its causes in place, so that they keep their classes. */
  redactError(error: unknown): unknown {
    if (!(error instanceof Error)) return this.redactStrings(error);
    for (const key of ['message', 'stack', 'details', 'remedies', 'cause']) {
      const value: unknown = Reflect.get(error, key);
      if (value !== undefined) Reflect.set(error, key, this.redactError(value));
    }
    return error;
  }

  /** Splits a configuration or a command line. The parts with odd indexes are its secrets. */
  split(text: string): readonly string[] {
    return splitAtSpans(text, this.#find(text, true));
  }

  #find(text: string, isConfig: boolean): readonly Span[] {
    const known = [...this.#secrets]
      .flatMap(([value, patterns]) => (this.#publicWords.has(value) ? [] : patterns))
      .flatMap((pattern) => [...text.matchAll(pattern)])
      .map(({ 0: match, index }): Span => [index, index + match.length]);
    const isKnown = (value: string): boolean => this.#secrets.has(value);
    return [...known, ...findSecretShapes(text, { isConfig, isKnown })];
  }
}

/** Returns no pattern for a short or common value, which is left to the search for shapes. */
function createPatterns(value: string): readonly RegExp[] {
  const isWord = /^([a-z]+|\d+)$/i.test(value);
  if (value.length < (isWord ? 8 : 6) || commonWordPattern.test(value)) return [];
  if (isWord && value.length < 12)
    return [new RegExp(String.raw`(?<=^|[^A-Za-z\d]|%\w\w|\\\w|\dm)${value}(?![A-Za-z\d])`, 'g')];
  return (value.match(piecePattern) ?? []).map(
    (piece) => new RegExp(piece.replaceAll(/[^A-Za-z\d]/gu, toEncodingsPattern), 'g'),
  );
}

/** Matches a character as it is, URL-encoded, escaped for JSON or a shell, or as UTF-8 that was read as Latin-1. */
function toEncodingsPattern(character: string): string {
  const toHex = (code: number, length: number): string => code.toString(16).padStart(length, '0');
  const anyCase = (hex: string): string =>
    hex.replaceAll(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
  const units = character.split('').map((unit) => toHex(unit.charCodeAt(0), 4));
  const bytes = [...Buffer.from(character)].map((byte) => toHex(byte, 2));
  const forms = [
    String.raw`\\{0,3}${units.map((unit) => `\\u${unit}`).join('')}`,
    units.map((unit) => String.raw`\\{1,2}u${anyCase(unit)}`).join(''),
    bytes.map((byte) => `%${anyCase(byte)}`).join(''),
    ...(bytes.length > 1 ? [bytes.map((byte) => `\\x${byte}`).join('')] : []),
    ...(character === ' ' ? [String.raw`\+`] : []),
  ];
  return `(?:${forms.join('|')})`;
}

function replaceSpans(text: string, spans: readonly Span[]): string {
  return splitAtSpans(text, spans)
    .map((part, i) => (i % 2 === 0 ? part : redactedText))
    .join('');
}

/** Merges spans that overlap or touch. */
function splitAtSpans(text: string, spans: readonly Span[]): readonly string[] {
  const cuts = [0];
  for (const [start, end] of spans.toSorted(([a], [b]) => a - b)) {
    const lastEnd = cuts.at(-1) ?? 0;
    if (cuts.length > 1 && start <= lastEnd) cuts[cuts.length - 1] = Math.max(lastEnd, end);
    else cuts.push(start, end);
  }
  return cuts.map((cut, i) => text.slice(cut, cuts[i + 1]));
}
