// Encodes D-Bus method calls and decodes messages, for the types that queries of systemd's units
// need. (D-Bus Specification, "Message Protocol")

export type MethodCall = {
  readonly path: string;
  readonly interface: string;
  readonly member: string;
  readonly args: readonly (string | readonly string[])[];
};

export type DbusMessage =
  | { readonly kind: 'return' | 'error'; readonly replySerial: number; readonly value: unknown }
  | { readonly kind: 'signal'; readonly member: string }
  | { readonly kind: 'other' };

const messageTypes = { call: 1, return: 2, error: 3, signal: 4 };
const fieldCodes = { path: 1, interface: 2, member: 3, replySerial: 5, signature: 8 };
const littleEndianMark = 0x6c;
const protocolVersion = 1;
const bodyLengthOffset = 4;
const fieldsLengthOffset = 12;
const fieldsOffset = 16;

export function encodeCall(serial: number, call: MethodCall): Buffer {
  const writer = new Writer();
  writer.bytes.push(littleEndianMark, messageTypes.call, 0, protocolVersion);
  writer.uint32(0);
  writer.uint32(serial);
  writer.array(() => {
    writer.field(fieldCodes.path, 'o', call.path);
    writer.field(fieldCodes.interface, 's', call.interface);
    writer.field(fieldCodes.member, 's', call.member);
    const types = call.args.map((arg) => (typeof arg === 'string' ? 's' : 'as'));
    writer.field(fieldCodes.signature, 'g', types.join(''));
  });
  writer.align(8);
  const bodyOffset = writer.bytes.length;
  for (const arg of call.args) {
    if (typeof arg === 'string') writer.text('s', arg);
    else writer.array(() => arg.forEach((item) => writer.text('s', item)));
  }
  writer.setUint32(bodyLengthOffset, writer.bytes.length - bodyOffset);
  return Buffer.from(writer.bytes);
}

/**
 * Decodes the message at the start of `data`, or returns undefined if it is incomplete. The bodies
 * of signals are skipped. Throws if the message is malformed or has an unsupported type of value.
 */
export function decodeMessage(data: Buffer): { message: DbusMessage; length: number } | undefined {
  if (data.length < fieldsOffset) return undefined;
  const bodyOffset = roundUp(fieldsOffset + new Reader(data, fieldsLengthOffset).uint32(), 8);
  const length = bodyOffset + new Reader(data, bodyLengthOffset).uint32();
  if (data.length < length) return undefined;
  const fields = new Map(new Reader(data, fieldsLengthOffset).read('a(yv)') as [number, unknown][]);
  const type = data[1];
  if (type === messageTypes.signal) {
    return { length, message: { kind: 'signal', member: fields.get(fieldCodes.member) as string } };
  }
  if (type !== messageTypes.return && type !== messageTypes.error) {
    return { length, message: { kind: 'other' } };
  }
  const signature = (fields.get(fieldCodes.signature) ?? '') as string;
  const value = signature === '' ? undefined : new Reader(data, bodyOffset).read(signature);
  const replySerial = fields.get(fieldCodes.replySerial) as number;
  const kind = type === messageTypes.return ? 'return' : 'error';
  return { length, message: { kind, replySerial, value } };
}

class Writer {
  readonly bytes: number[] = [];

  align(size: number): void {
    while (this.bytes.length % size !== 0) this.bytes.push(0);
  }

  uint32(value: number): void {
    this.align(4);
    this.setUint32(this.bytes.length, value);
  }

  setUint32(offset: number, value: number): void {
    for (let i = 0; i < 4; i++) this.bytes[offset + i] = (value >>> (8 * i)) & 0xff;
  }

  text(type: 's' | 'o' | 'g', value: string): void {
    const data = Buffer.from(value);
    if (type === 'g') this.bytes.push(data.length);
    else this.uint32(data.length);
    this.bytes.push(...data, 0);
  }

  /** The first item must not need padding. */
  array(writeItems: () => void): void {
    this.uint32(0);
    const start = this.bytes.length;
    writeItems();
    this.setUint32(start - 4, this.bytes.length - start);
  }

  field(code: number, type: 's' | 'o' | 'g', value: string): void {
    this.align(8);
    this.bytes.push(code);
    this.text('g', type);
    this.text(type, value);
  }
}

class Reader {
  readonly #data: Buffer;
  readonly #isLittleEndian: boolean;
  #offset: number;

  constructor(message: Buffer, offset: number) {
    this.#data = message;
    this.#isLittleEndian = message[0] === littleEndianMark;
    this.#offset = offset;
  }

  read(type: string): unknown {
    if (type === 's' || type === 'o') return this.#text(this.uint32());
    if (type === 'g') return this.#text(this.#byte());
    if (type === 'v') return this.read(this.#text(this.#byte()));
    if (type === 'y') return this.#byte();
    if (type === 'u') return this.uint32();
    if (type === 't') return this.#uint64();
    if (type.startsWith('a(')) return this.#structs(type.slice(2, -1).split(''));
    throw new Error(`the D-Bus type ${JSON.stringify(type)} is not supported`);
  }

  uint32(): number {
    const offset = this.#advance(4, 4);
    return this.#isLittleEndian ? this.#data.readUInt32LE(offset) : this.#data.readUInt32BE(offset);
  }

  #uint64(): number {
    const offset = this.#advance(8, 8);
    return Number(this.#data[this.#isLittleEndian ? 'readBigUInt64LE' : 'readBigUInt64BE'](offset));
  }

  #byte(): number {
    return this.#data.readUInt8(this.#advance(1, 1));
  }

  #text(length: number): string {
    const offset = this.#advance(length + 1, 1);
    return this.#data.toString('utf8', offset, offset + length);
  }

  #structs(memberTypes: readonly string[]): unknown[][] {
    if (memberTypes.length === 0) throw new Error('a D-Bus struct has no members');
    const length = this.uint32();
    const end = this.#advance(0, 8) + length;
    const structs: unknown[][] = [];
    while (this.#offset < end) {
      this.#advance(0, 8);
      structs.push(memberTypes.map((type) => this.read(type)));
    }
    return structs;
  }

  /** Moves past the padding and the next `length` bytes, and returns the offset of those bytes. */
  #advance(length: number, alignment: number): number {
    const offset = roundUp(this.#offset, alignment);
    this.#offset = offset + length;
    return offset;
  }
}

function roundUp(offset: number, alignment: number): number {
  return Math.ceil(offset / alignment) * alignment;
}
