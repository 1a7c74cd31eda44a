// Decodes JSON into messages, as etcd's gateway reads requests. It accepts field names as in the
// .proto files or in camel case, 64-bit integers as numbers or strings, enums by name or number,
// and null for an absent field. JSON that does not match the message is rejected with the error
// text and position that Go's protobuf reports.
import { isUtf8 } from 'node:buffer';
import { StringDecoder } from 'node:string_decoder';
import type { Failure } from '../messages/errors.js';
import type { MessageType } from '../wire/message-type.js';
import type { Field, MessageTable } from '../wire/field.js';
import { protoNameOf } from '../wire/field.js';
import { readBase64 } from './base64.js';
import { readInteger } from './integer.js';
import { JsonCursor, JsonError, isDigit } from './parse.js';
import { ValueEnd } from './value-end.js';

/**
 * Decodes a complete body. As in etcd, an empty body yields a message of zero values, and anything
 * after the first message is ignored. Throws `JsonError`.
 */
export function readJson<T extends object>(type: MessageType<T>, body: Uint8Array | string): T {
  const text = typeof body === 'string' ? body : Buffer.from(body).toString();
  const isBroken = typeof body !== 'string' && !isUtf8(body);
  const cursor = new JsonCursor(text);
  const from = cursor.at;
  if (cursor.isAtEnd()) return type.blank() as T;
  try {
    return new MessageReader(cursor, isBroken).message(type) as T;
  } catch (error) {
    if (!(error instanceof Misfit)) throw error;
    // A syntax error anywhere in the value takes precedence.
    new JsonCursor(text).skip();
    throw new JsonError(error.told(text.slice(from), from));
  }
}

export type JsonMessages<T> = {
  /**
   * Returns the messages that this chunk completes. An invalid message throws, but only after the
   * valid ones before it have been returned.
   */
  readonly push: (piece: Uint8Array | string) => readonly T[];
  /** Throws if the body ended inside a message, or had invalid data after the last one. */
  readonly end: () => void;
};

/** Incrementally decodes a body that holds a sequence of messages. Throws `JsonError`. */
export function readJsonMessages<T extends object>(type: MessageType<T>): JsonMessages<T> {
  const decoder = new StringDecoder('utf8');
  const valueEnd = new ValueEnd();
  let begun = '';
  let failure: Error | undefined;
  return {
    push: (piece) => {
      if (failure !== undefined) throw failure;
      let text = typeof piece === 'string' ? piece : decoder.write(Buffer.from(piece));
      const messages: T[] = [];
      try {
        for (let end = valueEnd.find(text); end !== undefined; end = valueEnd.find(text)) {
          messages.push(readJson(type, begun + text.slice(0, end)));
          text = text.slice(end);
          begun = '';
        }
      } catch (error) {
        failure = error as Error;
        // Return the valid messages first. The next call throws.
        if (messages.length === 0) throw error;
      }
      begun += text;
      return messages;
    },
    end: () => {
      if (failure !== undefined) throw failure;
      if (begun.trim() !== '') readJson(type, begun);
    },
  };
}

/**
 * Decodes one line of a streamed response, as written by `writeJsonResult`,
 * `writeJsonStreamFailure` or an older etcd.
 */
export function readJsonResult<T extends object>(
  type: MessageType<T>,
  line: string,
): { readonly result: T } | { readonly failure: Failure } {
  const cursor = new JsonCursor(line);
  let result: T | undefined;
  if (cursor.peek() === '{') {
    cursor.object((name) => {
      const from = cursor.at;
      cursor.skip();
      if (name === 'result') result = readJson(type, line.slice(from, cursor.at));
    });
  }
  if (result !== undefined) return { result };
  const { error } = JSON.parse(line) as { error?: FailureInJson };
  const code = error?.code ?? error?.grpc_code ?? 2;
  return { failure: { code, message: error?.message ?? line } };
}

/** etcd 3.4 and earlier use `grpc_code`. */
type FailureInJson = {
  readonly code?: number;
  readonly grpc_code?: number;
  readonly message?: string;
};

type Known = {
  readonly name: string;
  readonly field: Field;
  readonly jsonName: string;
  readonly index: number;
};
const fieldsOfTables = new WeakMap<MessageTable, ReadonlyMap<string, Known>>();

/** Indexes a message's fields by both their .proto and their camel case names. */
function fieldsOf(table: MessageTable): ReadonlyMap<string, Known> {
  const before = fieldsOfTables.get(table);
  if (before !== undefined) return before;
  const fields = new Map<string, Known>();
  for (const [index, [name, field]] of Object.entries(table.fields).entries()) {
    const protoName = protoNameOf(name, field);
    const jsonName = protoName.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    const known = { name, field, jsonName, index };
    fields.set(protoName, known);
    fields.set(jsonName, known);
  }
  fieldsOfTables.set(table, fields);
  return fields;
}

/** The name of each message's oneof in etcd's .proto files. */
const oneofNames: Readonly<Record<string, string>> = {
  Compare: 'target_union',
  RequestOp: 'request',
  ResponseOp: 'response',
  WatchRequest: 'request_union',
};

class MessageReader {
  readonly #cursor: JsonCursor;
  /** Whether the input had invalid UTF-8, which appears as U+FFFD in the text. */
  readonly #isBroken: boolean;

  constructor(cursor: JsonCursor, isBroken: boolean) {
    this.#cursor = cursor;
    this.#isBroken = isBroken;
  }

  message(table: MessageTable): object {
    const cursor = this.#cursor;
    const message = table.blank();
    if (cursor.peek() !== '{') throw unexpected(cursor.at);
    const fields = fieldsOf(table);
    const seen: boolean[] = [];
    let isChosen = false;
    cursor.object((written, at) => {
      const known = fields.get(written);
      if (known === undefined) {
        this.#pass();
        return;
      }
      const { name, field, index } = known;
      if (seen[index] === true) throw new Misfit(at, (raw) => `duplicate field ${raw}`);
      seen[index] = true;
      if (cursor.peek() === 'n') {
        cursor.word();
        return;
      }
      if (field.oneof === true) {
        if (isChosen) throw chosenTwice(table, at);
        isChosen = true;
      }
      message[name] = field.repeated ? this.#list(known) : this.#value(known);
    });
    return message;
  }

  /** Skips the value of an unknown field, but still rejects invalid text in it. */
  #pass(): void {
    const from = this.#cursor.at;
    this.#cursor.skip();
    const passed = this.#cursor.text.slice(from, this.#cursor.at);
    if (this.#isBroken && passed.includes('\ufffd')) throw brokenText(from);
    if (halfEscape.test(passed)) throw halfCharacter(from);
  }

  #list(known: Known): unknown {
    const cursor = this.#cursor;
    if (cursor.peek() !== '[') throw unexpected(cursor.at);
    const list: unknown[] = [];
    cursor.list(() => list.push(this.#value(known)));
    return list;
  }

  #value({ field, jsonName }: Known): unknown {
    if (field.kind === 'message') return this.message((field.message as () => MessageTable)());
    const at = this.#cursor.at;
    const value = this.#scalar(field);
    if (value !== undefined) return value;
    const kind = protoKinds[field.kind];
    throw new Misfit(at, (raw) => `invalid value for ${kind} field ${jsonName}: ${raw}`);
  }

  /** Returns undefined if the value at the cursor is invalid for the field. */
  #scalar(field: Field): unknown {
    switch (field.kind) {
      case 'int':
        return asNumber(this.#integer(-(2n ** 63n), 2n ** 63n));
      case 'uint':
        return asNumber(this.#integer(0n, 2n ** 64n));
      case 'uint32':
        return asNumber(this.#integer(0n, 2n ** 32n));
      case 'id':
        return this.#integer(-(2n ** 63n), 2n ** 63n);
      case 'uid':
        return this.#integer(0n, 2n ** 64n);
      case 'bool':
        return 'tf'.includes(this.#cursor.peek()) ? this.#cursor.word() === 'true' : undefined;
      case 'bytes': {
        const text = this.#text();
        return text === undefined ? undefined : readBase64(text);
      }
      case 'text':
        return this.#text();
      case 'enum': {
        const name = this.#text();
        // An unknown name yields the first enum value.
        if (name !== undefined) return Math.max(0, field.names?.indexOf(name) ?? 0);
        return asNumber(this.#integer(-(2n ** 31n), 2n ** 31n));
      }
      case 'message':
        return undefined;
    }
  }

  /** Returns undefined if the value at the cursor is not a string. */
  #text(): string | undefined {
    if (this.#cursor.peek() !== '"') return undefined;
    const { at } = this.#cursor;
    const text = this.#cursor.string();
    if (this.#isBroken && text.includes('\ufffd')) throw brokenText(at);
    if (halfOfPair.test(text)) throw halfCharacter(at);
    return text;
  }

  #integer(from: bigint, below: bigint): bigint | undefined {
    const first = this.#cursor.peek();
    const isNumber = first === '-' || isDigit(first);
    const digits = isNumber ? this.#cursor.number() : this.#text();
    const value = digits === undefined ? undefined : readInteger(digits);
    return value === undefined || value < from || value >= below ? undefined : value;
  }
}

const halfOfPair = /\p{Surrogate}/u;

function asNumber(value: bigint | undefined): number | undefined {
  return value === undefined ? undefined : Number(value);
}

const protoKinds: Readonly<Record<Field['kind'], string>> = {
  int: 'int64',
  uint: 'uint64',
  uint32: 'uint32',
  id: 'int64',
  uid: 'uint64',
  bool: 'bool',
  enum: 'enum',
  bytes: 'bytes',
  text: 'string',
  message: 'message',
};

/**
 * Builds an error message from the offending token and the text from there on. Returns undefined if
 * Go's parser would report an unexpected EOF.
 */
type Words = (raw: string, rest: string) => string | undefined;

/** Valid JSON that does not match the message type, with the offset of the mismatch. */
class Misfit extends Error {
  readonly #at: number;
  readonly #words: Words;
  readonly #isSyntax: boolean;

  constructor(at: number, words: Words, isSyntax = false) {
    super();
    this.#at = at;
    this.#words = words;
    this.#isSyntax = isSyntax;
  }

  /**
   * Formats the error for `text`, which begins at offset `start`. The non-breaking space after
   * "proto:" matches etcd's build.
   */
  told(text: string, from: number): string {
    const lines = text.slice(0, this.#at - from).split('\n');
    const place = `(line ${lines.length}:${Array.from(lines.at(-1) ?? '').length + 1})`;
    const rest = text.slice(this.#at - from);
    const words = this.#words(firstToken(rest), rest);
    if (words === undefined) return 'proto:\u00a0unexpected EOF';
    return `proto:\u00a0${this.#isSyntax ? 'syntax error ' : ''}${place}: ${words}`;
  }
}

function firstToken(text: string): string {
  if (/^[[{]/.test(text)) return text.slice(0, 1);
  const cursor = new JsonCursor(text);
  cursor.skip();
  return text.slice(0, cursor.at).trimEnd();
}

function unexpected(at: number): Misfit {
  return new Misfit(at, (raw) => `unexpected token ${raw}`, true);
}

function brokenText(at: number): Misfit {
  return new Misfit(at, () => 'invalid UTF-8 in string', true);
}

/** Matches a surrogate escape that lacks its partner and follows an even number of backslashes. */
const halfEscape =
  /(?<!\\)(?:\\\\)*\\u(?:d[89ab][\da-f]{2}(?!\\ud[c-f])|(?<!\\ud[89ab][\da-f]{2}\\u)d[c-f][\da-f]{2})/i;

/** The error for an unpaired surrogate escape. Go quotes the six characters that follow it. */
function halfCharacter(at: number): Misfit {
  const words: Words = (_raw, rest) => {
    const [half = ''] = halfEscape.exec(rest) ?? [];
    const from = rest.search(halfEscape) + half.length;
    const behind = rest.slice(from, from + 6);
    return behind.length < 6
      ? undefined
      : `invalid escape code ${JSON.stringify(behind)} in string`;
  };
  return new Misfit(at, words, true);
}

function chosenTwice({ name }: MessageTable, at: number): Misfit {
  const oneof = `etcdserverpb.${name}.${oneofNames[name] ?? ''}`;
  return new Misfit(at, (raw) => `error parsing ${raw}, oneof ${oneof} is already set`);
}
