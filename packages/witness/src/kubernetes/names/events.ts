// Cuts the response of a watch into its events, in JSON and in protocol buffers, and reads whom each is about.
import { readable } from '../../machine/readable.js';

export type WatchEvent = {
  /** As they came. */
  readonly bytes: Buffer;
  /** `ADDED`, `MODIFIED`, `DELETED`, `BOOKMARK` or `ERROR`; empty where it cannot be read. */
  readonly type: string;
  readonly name?: string | undefined;
  readonly namespace?: string | undefined;
  readonly resourceVersion?: string | undefined;
};

type Told = Omit<WatchEvent, 'bytes'>;
type Encoding = {
  /** Of the first event; undefined while it is not whole. */
  readonly lengthOf: (bytes: Buffer) => number | undefined;
  readonly read: (event: Buffer) => Told;
};

const lengthBytes = 4;
/** `k8s\0` stands before an object. */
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
  // Every kind of object has its metadata in the first field.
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

/** A message of a WebSocket is one whole event, with no length before it. */
export function eventInMessage(bytes: Buffer, isBinary: boolean): WatchEvent {
  const read = isBinary ? readProtobuf : json.read;
  return { bytes, ...(readable(() => read(bytes)) ?? { type: '' }) };
}

/** The bytes of the field with that number, and of the next number within those. */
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
    // These messages have numbers and bytes alone.
    if ((tag & 7) !== 2) continue;
    if (tag >>> 3 === wanted) return fieldOf(message.subarray(at, at + value), ...deeper);
    at += value;
  }
  return undefined;
}
