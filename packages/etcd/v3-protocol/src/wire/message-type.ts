// A message type of etcd's API: its field table, and the protobuf codec derived from it.
import type { Codec } from './codec.js';
import { createCodec } from './codec.js';
import type { Field, MessageTable } from './field.js';
import type { LongMessage } from './parts.js';
import { encodeInParts, isSmallMessage } from './parts.js';

/** A message to encode, in which absent fields default to zero. */
export type Sparse<T> = T extends readonly (infer E)[]
  ? readonly Sparse<E>[]
  : T extends object
    ? { readonly [K in keyof T]?: Sparse<T[K]> | undefined }
    : T;

export type Empty = Record<string, never>;

/** The objects that a message type decodes to. */
export type MessageOf<M> = M extends MessageType<infer T> ? Readonly<T> : never;

export class MessageType<T extends object> implements MessageTable {
  /** The name in etcd's .proto files. */
  readonly name: string;
  readonly fields: { readonly [K in keyof T]-?: Field<T[K]> };
  readonly blank: () => Record<string, unknown>;
  #codec: Codec | undefined;

  /**
   * The optional `blank` creates a message with all zero values. Pass it for frequently used
   * messages, because an object literal is ten times faster than the default.
   */
  constructor(
    name: string,
    fields: { readonly [K in keyof T]-?: Field<T[K]> },
    blank?: () => Required<T>,
  ) {
    this.name = name;
    this.fields = fields;
    // Computed on first use, because a short-lived client needs only a few of the many types.
    let zeros: Record<string, unknown> | undefined;
    const computeZeros = (): Record<string, unknown> =>
      Object.fromEntries(Object.entries<Field>(fields).map(([field, { zero }]) => [field, zero]));
    this.blank =
      (blank as (() => Record<string, unknown>) | undefined) ??
      (() => ({ ...(zeros ??= computeZeros()) }));
  }

  /** Decodes a message, with absent fields set to zero. Throws `WireError`. */
  decode(bytes: Uint8Array): T {
    return (this.#codec ??= createCodec(this)).decode(bytes) as T;
  }

  encode(value: Sparse<T>): Buffer {
    return (this.#codec ??= createCodec(this)).encode(value);
  }

  /**
   * Prepares a large message for lazy encoding, or returns undefined if it is small enough for
   * `encode`. The generator yields while it computes the size, so that other work can run. The
   * message must not change until it has been sent.
   */
  encodeInParts(value: Sparse<T>): Generator<undefined, LongMessage, undefined> | undefined {
    return isSmallMessage(this, value) ? undefined : encodeInParts(this, value);
  }
}
