// Splits a JSON or protobuf watch response into events, and reads which object each event refers to.
import { tryOrUndefined } from '@corral/kit';

export type WatchEvent = {
  /** The event's bytes exactly as received. */
  readonly bytes: Buffer;
  /** `ADDED`, `MODIFIED`, `DELETED`, `BOOKMARK` or `ERROR`. Empty if the event cannot be parsed. */
  readonly type: string;
  readonly name?: string | undefined;
  readonly namespace?: string | undefined;
  readonly resourceVersion?: string | undefined;
};

type EventFields = Omit<WatchEvent, 'bytes'>;
type Encoding = {
  /** Returns the length of the first event in `bytes`, or undefined if that event is incomplete. */
  readonly firstEventLength: (bytes: Buffer) => number | undefined;
  readonly read: (event: Buffer) => EventFields;
};

const lengthPrefixBytes = 4;
/** The length of the `k8s\0` prefix of an encoded object. */
const magicPrefixLength = 4;

const jsonEncoding: Encoding = {
  firstEventLength: (bytes) => (bytes.includes(10) ? bytes.indexOf(10) + 1 : undefined),
  read(event) {
    type Parsed = { type: string; object: { metadata?: Omit<EventFields, 'type'> } };
    const { type, object } = JSON.parse(event.toString()) as Parsed;
    const { name, namespace, resourceVersion } = object.metadata ?? {};
    return { type, name, namespace, resourceVersion };
  },
};

const protobufEncoding: Encoding = {
  firstEventLength(bytes) {
    const length =
      bytes.length < lengthPrefixBytes ? Infinity : lengthPrefixBytes + bytes.readUInt32BE();
    return length <= bytes.length ? length : undefined;
  },
  read: (framed) => readProtobuf(framed.subarray(lengthPrefixBytes)),
};

function readProtobuf(event: Buffer): EventFields {
  // Every object kind has its metadata in field 1.
  const metadata = findField(findField(findField(event, 2, 1)?.subarray(magicPrefixLength), 2), 1);
  const readString = (number: number): string | undefined =>
    findField(metadata, number)?.toString() || undefined;
  const type = findField(event, 1)?.toString() ?? '';
  return { type, name: readString(1), namespace: readString(3), resourceVersion: readString(6) };
}

const unknownEncoding: Encoding = {
  firstEventLength: ({ length }) => length,
  read: () => ({ type: '' }),
};

export async function* readWatchEvents(
  body: AsyncIterable<Buffer>,
  contentType: string,
): AsyncGenerator<WatchEvent> {
  const isJson = contentType.includes('json');
  const { firstEventLength, read } = isJson
    ? jsonEncoding
    : contentType.includes('protobuf')
      ? protobufEncoding
      : unknownEncoding;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of body) {
    rest = Buffer.concat([rest, chunk]);
    for (
      let length = firstEventLength(rest);
      length !== undefined && length > 0;
      length = firstEventLength(rest)
    ) {
      const bytes = rest.subarray(0, length);
      rest = rest.subarray(length);
      yield { bytes, ...(tryOrUndefined(() => read(bytes)) ?? { type: '' }) };
    }
  }
  if (rest.length > 0) yield { bytes: rest, type: '' };
}

/** Parses a WebSocket message, which holds one complete event without a length prefix. */
export function parseMessageEvent(bytes: Buffer, isBinary: boolean): WatchEvent {
  const read = isBinary ? readProtobuf : jsonEncoding.read;
  return { bytes, ...(tryOrUndefined(() => read(bytes)) ?? { type: '' }) };
}

/** Returns the bytes of a nested protobuf field. `numbers` is the path of field numbers that leads to the field. */
function findField(message: Buffer | undefined, ...numbers: readonly number[]): Buffer | undefined {
  const [fieldNumber, ...nestedNumbers] = numbers;
  if (message === undefined || fieldNumber === undefined) return message;
  let offset = 0;
  const readVarint = (): number => {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = message.readUInt8(offset++);
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
  };
  while (offset < message.length) {
    const tag = readVarint();
    const value = readVarint();
    // Skip varint fields, whose value was just read. The only other wire type in these messages is
    // 2 (length-delimited).
    if ((tag & 7) !== 2) continue;
    if (tag >>> 3 === fieldNumber)
      return findField(message.subarray(offset, offset + value), ...nestedNumbers);
    offset += value;
  }
  return undefined;
}
