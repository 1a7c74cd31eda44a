// The words in which tables of messages are written. A field has a number, a kind, and the name of
// etcd's .proto file where that is not its own name with underscores.

/**
 * - `int`, `uint`: 64 bits as a number: revisions, sizes, terms
 * - `id`, `uid`: 64 bits as a bigint: leases, which may be negative; members and clusters
 * - `bytes`: latin1 text, one character a byte; `text`: UTF-8
 */
export type Kind =
  | 'int'
  | 'uint'
  | 'uint32'
  | 'id'
  | 'uid'
  | 'bool'
  | 'enum'
  | 'bytes'
  | 'text'
  | 'message';

export type Field<T = unknown> = {
  readonly number: number;
  readonly kind: Kind;
  readonly repeated: boolean;
  /** The value of a field that is not on the wire. */
  readonly zero: T;
  readonly protoName?: string | undefined;
  /** Names of an enum, by number. */
  readonly names?: readonly string[];
  readonly message?: () => MessageTable;
  /** Its message holds one such field at most. */
  readonly oneof?: boolean;
  /** It is the chosen one when `target` has this value. */
  readonly target?: number;
};

export type MessageTable = {
  readonly name: string;
  /** In the order of their numbers. */
  readonly fields: Readonly<Record<string, Field>>;
  /** A new object with all fields zero. */
  readonly blank: () => Record<string, unknown>;
};

type Of<T> = MessageTable & { readonly decode: (bytes: Uint8Array) => T };

export function int(number: number, protoName?: string): Field<number> {
  return { number, kind: 'int', repeated: false, zero: 0, protoName };
}

export function uint(number: number, protoName?: string): Field<number> {
  return { number, kind: 'uint', repeated: false, zero: 0, protoName };
}

export function uint32(number: number, protoName?: string): Field<number> {
  return { number, kind: 'uint32', repeated: false, zero: 0, protoName };
}

export function id(number: number, protoName?: string): Field<bigint> {
  return { number, kind: 'id', repeated: false, zero: 0n, protoName };
}

export function uid(number: number, protoName?: string): Field<bigint> {
  return { number, kind: 'uid', repeated: false, zero: 0n, protoName };
}

export function bool(number: number, protoName?: string): Field<boolean> {
  return { number, kind: 'bool', repeated: false, zero: false, protoName };
}

export function bytes(number: number, protoName?: string): Field<string> {
  return { number, kind: 'bytes', repeated: false, zero: '', protoName };
}

export function text(number: number, protoName?: string): Field<string> {
  return { number, kind: 'text', repeated: false, zero: '', protoName };
}

export function enumerated<N extends number = number>(
  number: number,
  names: readonly string[],
  protoName?: string,
): Field<N> {
  return { number, kind: 'enum', repeated: false, zero: 0 as N, names, protoName };
}

/** A message within the message; taken late, since two of them may hold each other. */
export function inner<T>(number: number, message: () => Of<T>): Field<T | undefined> {
  return { number, kind: 'message', repeated: false, zero: undefined, message };
}

/** A message of which the outer one holds one at most. */
export function choice<T>(number: number, message: () => Of<T>): Field<T | undefined> {
  return { ...inner(number, message), oneof: true };
}

/** Decoding puts a new list in its place. */
const none: readonly never[] = Object.freeze([]);

export function list<T>(field: Field<T>): Field<readonly NonNullable<T>[]> {
  return { ...field, repeated: true, zero: none };
}

/** The value that a compare is about when its target has this number. */
export function whenTarget<T>(target: number, field: Field<T>): Field<T> {
  return { ...field, oneof: true, target };
}

/** `rangeEnd` is `range_end` in etcd's files. */
export function protoNameOf(name: string, field: Field): string {
  return field.protoName ?? name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
