// Compares the CPU time of Corral's protobuf codec with that of protobufjs, for the most common
// messages: a put request and a range response with many keys. The store holds bytes as latin1
// strings and 64-bit integers as numbers or bigints. protobufjs uses Buffers and Longs, so its
// messages must be converted. protobufjs is installed with the dev dependencies. Run after the build:
//   node packages/etcd/v3-protocol/bench/protobuf-bench.js
import protobuf from 'protobufjs';
import { putRequest, rangeResponse } from '@corral/v3-protocol';

/** @typedef {ReturnType<typeof keyValue>} KeyValue */
/** @typedef {Pick<KeyValue, 'key' | 'value' | 'lease'>} Put */
/** @typedef {{ low: number, high: number, toNumber(): number }} Int64 */
/** @typedef {Buffer & { latin1Slice(): string }} Bytes */
/** @typedef {{ key: Bytes, value: Bytes, lease: Int64 }} DecodedPut */
/** @typedef {DecodedPut & Record<'createRevision' | 'modRevision' | 'version', Int64>} DecodedKeyValue */

const runs = 15;
const runMs = 100;
const keys = 1_000;
const proto = `
  syntax = "proto3";
  message PutRequest { bytes key = 1; bytes value = 2; int64 lease = 3; }
  message KeyValue {
    bytes key = 1; int64 create_revision = 2; int64 mod_revision = 3;
    int64 version = 4; bytes value = 5; int64 lease = 6;
  }
  message RangeResponse { repeated KeyValue kvs = 2; int64 count = 4; }
`;
const Long =
  /** @type {typeof protobuf.util.Long & { fromBits(low: number, high: number): Int64 }} */ (
    protobuf.util.Long
  );

/** @param {number} i */
function keyValue(i) {
  const [key, value] = [`registry/pods/default/web-${i}`, 'v'.repeat(256)];
  return { key, createRevision: i + 2, modRevision: i + 3_000, version: 2, value, lease: 7n };
}

/** @param {Put} put */
function toPut({ key, value, lease }) {
  return { key: fromText(key), value: fromText(value), lease: fromId(lease) };
}

/** @param {DecodedPut} put */
function fromPut({ key, value, lease }) {
  return { key: key.latin1Slice(), value: value.latin1Slice(), lease: toId(lease) };
}

/** @param {KeyValue} kv */
function toKeyValue({ key, createRevision, modRevision, version, value, lease }) {
  const revisions = { createRevision, modRevision, version };
  return { key: fromText(key), ...revisions, value: fromText(value), lease: fromId(lease) };
}

/** @param {DecodedKeyValue} kv */
function fromKeyValue({ key, createRevision, modRevision, version, value, lease }) {
  return {
    key: key.latin1Slice(),
    createRevision: createRevision.toNumber(),
    modRevision: modRevision.toNumber(),
    version: version.toNumber(),
    value: value.latin1Slice(),
    lease: toId(lease),
  };
}

/** @param {string} text */
function fromText(text) {
  return Buffer.from(text, 'latin1');
}

/** @param {bigint} id */
function fromId(id) {
  return Long.fromBits(Number(id & 0xffff_ffffn), Number(id >> 32n));
}

/** @param {Int64} id */
function toId({ low, high }) {
  return (BigInt(high) << 32n) | BigInt(low >>> 0);
}

const { key, value, lease } = keyValue(1);
compare('put', putRequest, 'PutRequest', { key, value, lease }, toPut, fromPut);
compare(
  `range with ${keys} keys`,
  rangeResponse,
  'RangeResponse',
  { kvs: Array.from({ length: keys }, (_, i) => keyValue(i)), count: keys },
  ({ kvs, count }) => ({ kvs: kvs.map(toKeyValue), count }),
  (/** @type {{ kvs: DecodedKeyValue[], count: Int64 }} */ { kvs, count }) => ({
    kvs: kvs.map(fromKeyValue),
    count: count.toNumber(),
  }),
);

/**
 * @template Message, Decoded
 * @param {string} label
 * @param {{ encode(message: NoInfer<Message>): Buffer, decode(bytes: Buffer): unknown }} corralType
 * @param {string} name
 * @param {Message} message
 * @param {(message: Message) => object} convert
 * @param {(decoded: Decoded) => unknown} convertBack
 */
function compare(label, corralType, name, message, convert, convertBack) {
  // Use a fresh type for each measurement, because protobufjs's generated code is faster when it
  // sees only one object shape.
  const loadType = () => protobuf.parse(proto).root.lookupType(name);
  const bytes = corralType.encode(message);
  const [writer, rawWriter, reader, rawReader] = [loadType(), loadType(), loadType(), loadType()];
  const raw = rawWriter.decode(bytes);
  if (!bytes.equals(writer.encode(convert(message)).finish()))
    throw new Error('the encodings differ');
  report(`${label}, to bytes`, [
    () => corralType.encode(message),
    () => writer.encode(convert(message)).finish(),
    () => rawWriter.encode(raw).finish(),
  ]);
  report(`${label}, from bytes`, [
    () => corralType.decode(bytes),
    () => convertBack(/** @type {Decoded} */ (reader.decode(bytes))),
    () => rawReader.decode(bytes),
  ]);
}

/** @param {string} label @param {readonly (() => unknown)[]} calls */
function report(label, calls) {
  /** @type {number[][]} */
  const micros = calls.map(() => []);
  // Interleave the calls, so that a busy machine slows them all down equally.
  for (let run = 0; run < runs; run += 1) {
    for (const [i, call] of calls.entries()) micros[i]?.push(measureMicros(call));
  }
  const [corral, converted, raw] = micros.map((samples) => {
    return `${samples.sort((a, b) => a - b)[(runs - 1) / 2]?.toFixed(2)} µs`;
  });
  console.log(`${label}: ${corral}; protobufjs ${converted}, without conversion ${raw}`);
}

/**
 * Returns the mean CPU time of a call in microseconds.
 *
 * @param {() => unknown} call
 */
function measureMicros(call) {
  const start = process.cpuUsage();
  let calls = 0;
  for (const end = performance.now() + runMs; performance.now() < end; calls += 1) call();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / calls;
}
