// A client of the kernel's netfilter queues. The packets stay in the kernel, and only their IDs and
// lengths pass through the netlink socket. (netlink(7), linux/netfilter/nfnetlink_queue.h)
import { read, readSync, writeSync } from 'node:fs';
import { endianness } from 'node:os';
import { getSystemErrorName, promisify } from 'node:util';
import { firstQueue, queueCount } from './protocol.js';

const messageTypes = { error: 2, packet: 0x300, config: 0x302, batchVerdict: 0x303 };
const messageFlags = { request: 1, acknowledge: 4 };
const configAttributes = { command: 1, params: 2, lengthMax: 3, flagMask: 4, flags: 5 };
const packetHeaderAttribute = 1;
const payloadAttribute = 10;
const verdictAttribute = 2;
const bindCommand = 1;
const copyPacketMode = 2;
/**
 * How many bytes of each packet the kernel copies to this program. Only the packet's length is needed, which
 * is in the third and fourth byte of the IPv4 header.
 */
const copiedBytes = 4;
/** This flag makes the kernel queue a large TCP segment as one packet, instead of splitting it first. */
const gsoFlag = 4;
const acceptVerdict = 1;

/** The maximum number of packets in one link's queue. The kernel drops any further packets. */
const queueLengthMax = 100_000;
const netlinkHeaderBytes = 16;
/** The size of the netlink header plus netfilter's header, which ends with the queue number. */
const headerBytes = netlinkHeaderBytes + 4;
const attributeHeaderBytes = 4;
/** Netlink's own fields are in host byte order, and netfilter's are big-endian. */
const isLittleEndian = endianness() === 'LE';
const queues = Array.from({ length: queueCount }, (_, i) => firstQueue + i);

export class NetfilterQueues {
  readonly #fd: number;
  /** The receive buffer. Each read from the socket puts one message into it. */
  readonly #message = new DataView(new ArrayBuffer(8192));
  /** The ID of the latest packet that was read, by queue. */
  readonly #lastIds = new Map<number, number>();

  /** `fd` is a blocking NETLINK_NETFILTER socket. */
  constructor(fd: number) {
    this.#fd = fd;
  }

  /** Binds the queues of all possible peers. Returns the name of the error if the kernel refuses. */
  bind(): string | undefined {
    for (const queue of queues) {
      this.#send(messageTypes.config, messageFlags.acknowledge, queue, [
        encodeAttribute(configAttributes.command, [bindCommand, 0, 0, 0]),
        encodeAttribute(configAttributes.params, [...toBytes(copiedBytes), copyPacketMode]),
        encodeAttribute(configAttributes.lengthMax, toBytes(queueLengthMax)),
        encodeAttribute(configAttributes.flagMask, toBytes(gsoFlag)),
        encodeAttribute(configAttributes.flags, toBytes(gsoFlag)),
      ]);
      // Read until the acknowledgment arrives, which netlink sends as an error message with the code 0. A
      // packet that is skipped here is released later, together with the next packet of its queue.
      do readSync(this.#fd, this.#message);
      while (this.#messageType !== messageTypes.error);
      const code = this.#message.getInt32(netlinkHeaderBytes, isLittleEndian);
      if (code !== 0) return getSystemErrorName(code);
    }
    return undefined;
  }

  /**
   * Calls `onPacket` for each queued packet, and never resolves. Node cannot poll a netlink socket, so each
   * read blocks a thread of Node's thread pool.
   */
  async receive(onPacket: (queue: number, id: number, bytes: number) => void): Promise<never> {
    const readAsync = promisify(read);
    const message = this.#message;
    for (;;) {
      await readAsync(this.#fd, message, 0, message.byteLength, null);
      if (this.#messageType !== messageTypes.packet) continue;
      const queue = message.getUint16(headerBytes - 2);
      const id = message.getUint32(findAttribute(message, packetHeaderAttribute));
      this.#lastIds.set(queue, id);
      onPacket(queue, id, message.getUint16(findAttribute(message, payloadAttribute) + 2));
    }
  }

  /** Lets the packets of `queue` up to `lastId` continue, in order. */
  release(queue: number, lastId: number): void {
    this.#send(messageTypes.batchVerdict, 0, queue, [
      encodeAttribute(verdictAttribute, [...toBytes(acceptVerdict), ...toBytes(lastId)]),
    ]);
  }

  /**
   * Releases all queued packets, including those that this program has not read yet. Packet IDs wrap around,
   * so there is no largest ID. An ID far ahead of the last one is used instead.
   */
  releaseAll(): void {
    for (const queue of queues) this.release(queue, (this.#lastIds.get(queue) ?? 0) + 2 ** 30);
  }

  get #messageType(): number {
    return this.#message.getUint16(4, isLittleEndian);
  }

  #send(type: number, flags: number, queue: number, attributes: readonly Uint8Array[]): void {
    const message = Buffer.concat([new Uint8Array(headerBytes), ...attributes]);
    const header = new DataView(message.buffer, message.byteOffset);
    header.setUint32(0, message.length, isLittleEndian);
    header.setUint16(4, type, isLittleEndian);
    header.setUint16(6, messageFlags.request | flags, isLittleEndian);
    header.setUint16(headerBytes - 2, queue);
    writeSync(this.#fd, message);
  }
}

function encodeAttribute(type: number, value: readonly number[]): Uint8Array {
  const length = attributeHeaderBytes + value.length;
  const attribute = new Uint8Array(align(length));
  const header = new DataView(attribute.buffer);
  header.setUint16(0, length, isLittleEndian);
  header.setUint16(2, type, isLittleEndian);
  attribute.set(value, attributeHeaderBytes);
  return attribute;
}

/** Returns the offset of the value of an attribute that the message is known to have. */
function findAttribute(message: DataView, type: number): number {
  let offset = headerBytes;
  while (message.getUint16(offset + 2, isLittleEndian) !== type)
    offset += align(message.getUint16(offset, isLittleEndian));
  return offset + attributeHeaderBytes;
}

function align(length: number): number {
  return Math.ceil(length / 4) * 4;
}

/** Returns the lowest 32 bits, big-endian. */
function toBytes(value: number): readonly number[] {
  return [24, 16, 8, 0].map((shift) => (value >>> shift) & 0xff);
}
