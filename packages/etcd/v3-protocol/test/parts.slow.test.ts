// Encoding large messages in parts, as protobuf and as JSON.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { keyValue, rangeResponse, txnResponse, writeJson, writeJsonInParts } from '../src/index.js';
import type { LongMessage, MessageType } from '../src/index.js';
import { jsonChunks } from '../src/json/chunks.js';
import { encodeInParts } from '../src/wire/parts.js';
import { arbitraryMessage } from './support/arbitrary.js';
import { messageTypes } from './support/message-types.js';

function finishMeasuring(steps: Generator<undefined, LongMessage, undefined>): LongMessage {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

function readParts({ length, next }: LongMessage): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let remaining = length; remaining > 0; remaining -= parts.at(-1)!.length) {
    parts.push(Buffer.from(next()));
    expect(parts.at(-1)).not.toHaveLength(0);
  }
  return parts;
}

const kvs = Array.from({ length: 30_000 }, (_, index) => {
  return { key: `key ${index}`, modRevision: index, value: 'v'.repeat(100) };
});

describe.each(messageTypes)('$name', (type) => {
  it('encodes to the same JSON with any part size', async () => {
    const inputs = fc.tuple(arbitraryMessage(type), fc.integer({ min: 1, max: 300 }));
    await fc.assert(
      fc.property(inputs, ([message, length]) => {
        const parts = [...jsonChunks(type, message, length)];
        expect(parts.join('')).toBe(writeJson(type, message));
      }),
    );
  });

  it('encodes to the same bytes with any part size', async () => {
    const inputs = fc.tuple(arbitraryMessage(type), fc.integer({ min: 1, max: 300 }));
    await fc.assert(
      fc.property(inputs, ([message, partBytes]) => {
        const parts = readParts(finishMeasuring(encodeInParts(type, message, partBytes)));
        expect(Buffer.concat(parts)).toEqual(type.encode(message));
      }),
    );
  });
});

it.each<[string, MessageType<object>, object]>([
  ['a range', rangeResponse, { header: { revision: 7 }, kvs, more: true, count: 50_000 }],
  [
    'a range in a transaction',
    txnResponse,
    { responses: [{ responsePut: {} }, { responseRange: { kvs } }, { responsePut: {} }] },
  ],
  [
    'a transaction of many operations',
    txnResponse,
    { responses: kvs.map((prevKv) => ({ responsePut: { prevKv } })) },
  ],
])('encodes %s in parts of about 64 KiB, and yields while measuring', (_label, type, message) => {
  const steps = type.encodeInParts(message)!;

  expect(steps.next().done).toBe(false);
  const parts = readParts(finishMeasuring(steps));

  expect(Buffer.concat(parts).equals(type.encode(message))).toBe(true);
  expect(Math.max(...parts.map((part) => part.length))).toBeLessThan(2 * 65_536);
  expect(parts.length).toBeGreaterThan(30);

  const texts = [...writeJsonInParts(type, message)!];
  expect(texts.join('') === writeJson(type, message)).toBe(true);
  expect(Math.max(...texts.map((text) => text.length))).toBeLessThan(2 * 65_536);
});

it('does not split a short message into parts', () => {
  expect(rangeResponse.encodeInParts({})).toBeUndefined();
  expect(writeJsonInParts(rangeResponse, {})).toBeUndefined();
  expect(rangeResponse.encodeInParts({ kvs: kvs.slice(0, 1_000) })).toBeUndefined();
  expect(
    txnResponse.encodeInParts({ responses: [{ responseRange: { kvs: [] } }] }),
  ).toBeUndefined();
  expect(keyValue.encodeInParts({ value: 'v'.repeat(1_000_000) })).toBeUndefined();
});

it('throws if a message changes while it is sent, without affecting other messages', () => {
  const mutableKvs = kvs.slice(0, 5_000);
  const { next } = finishMeasuring(rangeResponse.encodeInParts({ kvs: mutableKvs })!);
  mutableKvs[0] = { key: 'a longer key', modRevision: 0, value: 'v'.repeat(200) };

  expect(next).toThrow('A message has changed');
  expect(keyValue.encode({ key: 'a' })).toEqual(Buffer.from([10, 1, 97]));
});
