// The builders for message field tables. Each field has a number and a kind. A field also has a
// `protoName` if etcd's .proto file does not use the snake case form of its name.

/**
 * - `int`, `uint`: 64-bit integers as numbers, for revisions, sizes and terms
 * - `id`, `uid`: 64-bit integers as bigints, for lease IDs (signed) and member and cluster IDs
 * - `bytes`: a latin1 string with one character per byte
 * - `text`: a UTF-8 string
 */
type Kind =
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
  /** The default value, which is omitted on the wire. */
  readonly zero: T;
  readonly protoName?: string | undefined;
  /** The names of an enum's values, by number. */
  readonly names?: readonly string[];
  readonly message?: () => MessageTable;
  readonly oneof?: boolean;
  /** For `Compare`, the value of `target` that selects this field. */
  readonly target?: number;
};

export type MessageTable = {
  readonly name: string;
  /** The fields by name, in ascending order of field number. */
  readonly fields: Readonly<Record<string, Field>>;
  /** Creates a message with all fields set to their zero values. */
  readonly blank: () => Record<string, unknown>;
};

type TableOf<T> = MessageTable & { readonly decode: (bytes: Uint8Array) => T };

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

/** A nested message. It is passed as a function, because two messages may contain each other. */
export function inner<T>(number: number, message: () => TableOf<T>): Field<T | undefined> {
  return { number, kind: 'message', repeated: false, zero: undefined, message };
}

export function oneofMessage<T>(number: number, message: () => TableOf<T>): Field<T | undefined> {
  return { ...inner(number, message), oneof: true };
}

/** The default value of every repeated field. It is shared, so the decoder replaces it before adding elements. */
const emptyList: readonly never[] = Object.freeze([]);

export function list<T>(field: Field<T>): Field<readonly NonNullable<T>[]> {
  return { ...field, repeated: true, zero: emptyList };
}

/**
 * Marks a field of the `Compare` message as the oneof case that is selected when `Compare.target`
 * equals `target`.
 */
export function whenTarget<T>(target: number, field: Field<T>): Field<T> {
  return { ...field, oneof: true, target };
}

/** Returns a field's name in etcd's .proto files, such as `range_end` for `rangeEnd`. */
export function protoNameOf(name: string, field: Field): string {
  return field.protoName ?? name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
