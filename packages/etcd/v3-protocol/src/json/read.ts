// Decodes JSON into messages, as etcd's gateway does. It accepts .proto or camel case field names,
// 64-bit integers as numbers or strings, enums by name or number, and null for an absent field.
// Errors have the same text and position as in Go's protobuf library.
import { isUtf8 } from 'node:buffer';
import { StringDecoder } from 'node:string_decoder';
import type { Failure } from '../messages/errors.js';
import type { MessageType } from '../wire/message-type.js';
import type { Field, MessageTable } from '../wire/field.js';
import { protoNameOf } from '../wire/field.js';
import { decodeBase64 } from './base64.js';
import { parseInteger } from './integer.js';
import { JsonCursor, JsonError, isDigit } from './cursor.js';
import { JsonValueScanner } from './value-scanner.js';

/**
 * Decodes a complete body. As in etcd, an empty body yields a message of zero values, and anything
 * after the first message is ignored. Throws `JsonError`.
 */
export function readJson<T extends object>(type: MessageType<T>, body: Uint8Array | string): T {
  const text = typeof body === 'string' ? body : Buffer.from(body).toString();
  const hasInvalidUtf8 = typeof body !== 'string' && !isUtf8(body);
  const cursor = new JsonCursor(text);
  const start = cursor.offset;
  if (cursor.isAtEnd()) return type.blank() as T;
  try {
    return new MessageReader(cursor, hasInvalidUtf8).readMessage(type) as T;
  } catch (error) {
    if (!(error instanceof MismatchError)) throw error;
    // Scan the whole value first, because a syntax error anywhere in it takes precedence over the
    // mismatch.
    new JsonCursor(text).skip();
    throw new JsonError(error.format(text.slice(start), start));
  }
}

export type JsonMessageDecoder<T> = {
  /**
   * Feeds in a chunk, and returns the messages that it completes. If valid messages precede an
   * invalid one, they are returned, and the next call throws.
   */
  readonly push: (chunk: Uint8Array | string) => readonly T[];
  /** Throws if the body ended inside a message, or had invalid data after the last one. */
  readonly end: () => void;
};

/** Incrementally decodes a body that holds a sequence of messages. Throws `JsonError`. */
export function readJsonMessages<T extends object>(type: MessageType<T>): JsonMessageDecoder<T> {
  const decoder = new StringDecoder('utf8');
  const scanner = new JsonValueScanner();
  let partial = '';
  let failure: Error | undefined;
  return {
    push: (chunk) => {
      if (failure !== undefined) throw failure;
      let text = typeof chunk === 'string' ? chunk : decoder.write(Buffer.from(chunk));
      const messages: T[] = [];
      try {
        for (let end = scanner.find(text); end !== undefined; end = scanner.find(text)) {
          messages.push(readJson(type, partial + text.slice(0, end)));
          text = text.slice(end);
          partial = '';
        }
      } catch (error) {
        failure = error as Error;
        if (messages.length === 0) throw error;
      }
      partial += text;
      return messages;
    },
    end: () => {
      if (failure !== undefined) throw failure;
      if (partial.trim() !== '') readJson(type, partial);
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
    cursor.readObject((name) => {
      const start = cursor.offset;
      cursor.skip();
      if (name === 'result') result = readJson(type, line.slice(start, cursor.offset));
    });
  }
  if (result !== undefined) return { result };
  const { error } = JSON.parse(line) as { error?: JsonFailure };
  const code = error?.code ?? error?.grpc_code ?? 2;
  return { failure: { code, message: error?.message ?? line } };
}

/** The error in a stream's response line. etcd 3.4 and earlier use `grpc_code` instead of `code`. */
type JsonFailure = {
  readonly code?: number;
  readonly grpc_code?: number;
  readonly message?: string;
};

type FieldInfo = {
  readonly name: string;
  readonly field: Field;
  readonly jsonName: string;
  readonly index: number;
};
const fieldIndexCache = new WeakMap<MessageTable, ReadonlyMap<string, FieldInfo>>();

/** Indexes a message's fields by both their .proto and their camel case names. */
function indexFields(table: MessageTable): ReadonlyMap<string, FieldInfo> {
  const cached = fieldIndexCache.get(table);
  if (cached !== undefined) return cached;
  const fields = new Map<string, FieldInfo>();
  for (const [index, [name, field]] of Object.entries(table.fields).entries()) {
    const protoName = protoNameOf(name, field);
    const jsonName = protoName.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    const fieldInfo = { name, field, jsonName, index };
    fields.set(protoName, fieldInfo);
    fields.set(jsonName, fieldInfo);
  }
  fieldIndexCache.set(table, fields);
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
  readonly #hasInvalidUtf8: boolean;

  constructor(cursor: JsonCursor, hasInvalidUtf8: boolean) {
    this.#cursor = cursor;
    this.#hasInvalidUtf8 = hasInvalidUtf8;
  }

  readMessage(table: MessageTable): object {
    const cursor = this.#cursor;
    const message = table.blank();
    if (cursor.peek() !== '{') throw unexpectedTokenError(cursor.offset);
    const fields = indexFields(table);
    const seen: boolean[] = [];
    let hasOneof = false;
    cursor.readObject((jsonKey, offset) => {
      const fieldInfo = fields.get(jsonKey);
      if (fieldInfo === undefined) {
        this.#skipUnknown();
        return;
      }
      const { name, field, index } = fieldInfo;
      if (seen[index] === true) throw new MismatchError(offset, (raw) => `duplicate field ${raw}`);
      seen[index] = true;
      if (cursor.peek() === 'n') {
        cursor.readLiteral();
        return;
      }
      if (field.oneof === true) {
        if (hasOneof) throw duplicateOneofError(table, offset);
        hasOneof = true;
      }
      message[name] = field.repeated ? this.#readList(fieldInfo) : this.#readValue(fieldInfo);
    });
    return message;
  }

  /** Skips the value of an unknown field, but still rejects invalid text in it. */
  #skipUnknown(): void {
    const start = this.#cursor.offset;
    this.#cursor.skip();
    const skipped = this.#cursor.text.slice(start, this.#cursor.offset);
    if (this.#hasInvalidUtf8 && skipped.includes('\ufffd')) throw invalidUtf8Error(start);
    if (loneSurrogateEscape.test(skipped)) throw loneSurrogateError(start);
  }

  #readList(fieldInfo: FieldInfo): unknown {
    const cursor = this.#cursor;
    if (cursor.peek() !== '[') throw unexpectedTokenError(cursor.offset);
    const list: unknown[] = [];
    cursor.readArray(() => list.push(this.#readValue(fieldInfo)));
    return list;
  }

  #readValue({ field, jsonName }: FieldInfo): unknown {
    if (field.kind === 'message') return this.readMessage((field.message as () => MessageTable)());
    const offset = this.#cursor.offset;
    const value = this.#readScalar(field);
    if (value !== undefined) return value;
    const kind = protoKinds[field.kind];
    throw new MismatchError(offset, (raw) => `invalid value for ${kind} field ${jsonName}: ${raw}`);
  }

  /** Returns undefined if the value at the cursor is invalid for the field. */
  #readScalar(field: Field): unknown {
    switch (field.kind) {
      case 'int':
        return asNumber(this.#readInteger(-(2n ** 63n), 2n ** 63n));
      case 'uint':
        return asNumber(this.#readInteger(0n, 2n ** 64n));
      case 'uint32':
        return asNumber(this.#readInteger(0n, 2n ** 32n));
      case 'id':
        return this.#readInteger(-(2n ** 63n), 2n ** 63n);
      case 'uid':
        return this.#readInteger(0n, 2n ** 64n);
      case 'bool':
        return 'tf'.includes(this.#cursor.peek())
          ? this.#cursor.readLiteral() === 'true'
          : undefined;
      case 'bytes': {
        const text = this.#readString();
        return text === undefined ? undefined : decodeBase64(text);
      }
      case 'text':
        return this.#readString();
      case 'enum': {
        const name = this.#readString();
        // An unknown name yields the first enum value.
        if (name !== undefined) return Math.max(0, field.names?.indexOf(name) ?? 0);
        return asNumber(this.#readInteger(-(2n ** 31n), 2n ** 31n));
      }
      case 'message':
        return undefined;
    }
  }

  #readString(): string | undefined {
    if (this.#cursor.peek() !== '"') return undefined;
    const { offset } = this.#cursor;
    const text = this.#cursor.readString();
    if (this.#hasInvalidUtf8 && text.includes('\ufffd')) throw invalidUtf8Error(offset);
    if (loneSurrogate.test(text)) throw loneSurrogateError(offset);
    return text;
  }

  #readInteger(min: bigint, limit: bigint): bigint | undefined {
    const first = this.#cursor.peek();
    const isNumber = first === '-' || isDigit(first);
    const digits = isNumber ? this.#cursor.readNumber() : this.#readString();
    const value = digits === undefined ? undefined : parseInteger(digits);
    return value === undefined || value < min || value >= limit ? undefined : value;
  }
}

const loneSurrogate = /\p{Surrogate}/u;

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
 * Builds an error message from the offending token (`raw`) and the remaining text (`rest`). Returns
 * undefined if Go's parser would report an unexpected EOF instead.
 */
type ErrorFormatter = (raw: string, rest: string) => string | undefined;

/** Valid JSON that does not match the message type, with the offset of the mismatch. */
class MismatchError extends Error {
  readonly #offset: number;
  readonly #describe: ErrorFormatter;
  readonly #isSyntax: boolean;

  constructor(offset: number, describe: ErrorFormatter, isSyntax = false) {
    super();
    this.#offset = offset;
    this.#describe = describe;
    this.#isSyntax = isSyntax;
  }

  /**
   * Formats the error message. `text` is the JSON value, which begins at offset `start` of the
   * input. The space after "proto:" is a non-breaking one, as in etcd.
   */
  format(text: string, start: number): string {
    const lines = text.slice(0, this.#offset - start).split('\n');
    const position = `(line ${lines.length}:${Array.from(lines.at(-1) ?? '').length + 1})`;
    const rest = text.slice(this.#offset - start);
    const description = this.#describe(firstToken(rest), rest);
    if (description === undefined) return 'proto:\u00a0unexpected EOF';
    return `proto:\u00a0${this.#isSyntax ? 'syntax error ' : ''}${position}: ${description}`;
  }
}

function firstToken(text: string): string {
  if (/^[[{]/.test(text)) return text.slice(0, 1);
  const cursor = new JsonCursor(text);
  cursor.skip();
  return text.slice(0, cursor.offset).trimEnd();
}

function unexpectedTokenError(offset: number): MismatchError {
  return new MismatchError(offset, (raw) => `unexpected token ${raw}`, true);
}

function invalidUtf8Error(offset: number): MismatchError {
  return new MismatchError(offset, () => 'invalid UTF-8 in string', true);
}

/**
 * Matches a \u escape of an unpaired surrogate. The leading group skips escaped backslashes, so
 * that `\\ud800` does not match.
 */
const loneSurrogateEscape =
  /(?<!\\)(?:\\\\)*\\u(?:d[89ab][\da-f]{2}(?!\\ud[c-f])|(?<!\\ud[89ab][\da-f]{2}\\u)d[c-f][\da-f]{2})/i;

/** The error for an unpaired surrogate escape. Go quotes the six characters that follow it. */
function loneSurrogateError(offset: number): MismatchError {
  const describe: ErrorFormatter = (_raw, rest) => {
    const [escape = ''] = loneSurrogateEscape.exec(rest) ?? [];
    const start = rest.search(loneSurrogateEscape) + escape.length;
    const following = rest.slice(start, start + 6);
    return following.length < 6
      ? undefined
      : `invalid escape code ${JSON.stringify(following)} in string`;
  };
  return new MismatchError(offset, describe, true);
}

function duplicateOneofError({ name }: MessageTable, offset: number): MismatchError {
  const oneof = `etcdserverpb.${name}.${oneofNames[name] ?? ''}`;
  return new MismatchError(offset, (raw) => `error parsing ${raw}, oneof ${oneof} is already set`);
}
