// Splits a JSON or protobuf watch response into events, and reads which object each event refers to.
import { readable } from '../../machine/readable.js';

export type WatchEvent = {
  /** The event's bytes exactly as received. */
  readonly bytes: Buffer;
  /** `ADDED`, `MODIFIED`, `DELETED`, `BOOKMARK` or `ERROR`. Empty if the event cannot be parsed. */
  readonly type: string;
  readonly name?: string | undefined;
  readonly namespace?: string | undefined;
  readonly resourceVersion?: string | undefined;
};

type Told = Omit<WatchEvent, 'bytes'>;
type Encoding = {
  /** Returns the length of the first event in `bytes`, or undefined if that event is incomplete. */
  readonly lengthOf: (bytes: Buffer) => number | undefined;
  readonly read: (event: Buffer) => Told;
};

const lengthBytes = 4;
/** The length of the `k8s\0` prefix of an encoded object. */
const magicBytes = 4;

const json: Encoding = {
  lengthOf: (bytes) => (bytes.includes(10) ? bytes.indexOf(10) + 1 : undefined),
  read(event) {
    type Parsed = { type: string; object: { metadata?: Omit<Told, 'type'> } };
    const { type, object } = JSON.parse(event.toString()) as Parsed;
    const { name, namespace, resourceVersion } = object.metadata ?? {};
    return { type, name, namespace, resourceVersion };
  },
};

const protobuf: Encoding = {
  lengthOf(bytes) {
    const length = bytes.length < lengthBytes ? Infinity : lengthBytes + bytes.readUInt32BE();
    return length <= bytes.length ? length : undefined;
  },
  read: (framed) => readProtobuf(framed.subarray(lengthBytes)),
};

function readProtobuf(event: Buffer): Told {
  // Every object kind has its metadata in field 1.
  const metadata = fieldOf(fieldOf(fieldOf(event, 2, 1)?.subarray(magicBytes), 2), 1);
  const textOf = (number: number): string | undefined =>
    fieldOf(metadata, number)?.toString() || undefined;
  const type = fieldOf(event, 1)?.toString() ?? '';
  return { type, name: textOf(1), namespace: textOf(3), resourceVersion: textOf(6) };
}

const unknown: Encoding = { lengthOf: ({ length }) => length, read: () => ({ type: '' }) };

export async function* eventsIn(
  body: AsyncIterable<Buffer>,
  contentType: string,
): AsyncGenerator<WatchEvent> {
  const isJson = contentType.includes('json');
  const { lengthOf, read } = isJson ? json : contentType.includes('protobuf') ? protobuf : unknown;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of body) {
    rest = Buffer.concat([rest, chunk]);
    for (let length = lengthOf(rest); length !== undefined && length > 0; length = lengthOf(rest)) {
      const bytes = rest.subarray(0, length);
      rest = rest.subarray(length);
      yield { bytes, ...(readable(() => read(bytes)) ?? { type: '' }) };
    }
  }
  if (rest.length > 0) yield { bytes: rest, type: '' };
}

/** Parses a WebSocket message, which holds one complete event without a length prefix. */
export function eventInMessage(bytes: Buffer, isBinary: boolean): WatchEvent {
  const read = isBinary ? readProtobuf : json.read;
  return { bytes, ...(readable(() => read(bytes)) ?? { type: '' }) };
}

/** Returns the bytes of a nested protobuf field. `numbers` is the path of field numbers that leads to it. */
function fieldOf(message: Buffer | undefined, ...numbers: readonly number[]): Buffer | undefined {
  const [wanted, ...deeper] = numbers;
  if (message === undefined || wanted === undefined) return message;
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = message.readUInt8(at++);
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
  };
  while (at < message.length) {
    const tag = varint();
    const value = varint();
    // These messages have only varint and length-delimited fields, and a varint has already been
    // consumed.
    if ((tag & 7) !== 2) continue;
    if (tag >>> 3 === wanted) return fieldOf(message.subarray(at, at + value), ...deeper);
    at += value;
  }
  return undefined;
}
