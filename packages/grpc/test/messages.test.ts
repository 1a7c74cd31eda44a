// Tests splitting of stream data into messages, for any chunk size.
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { Messages, framed } from '../src/messages.js';

const plain = framed(Buffer.from('plain'));
const compressed = framed(gzipSync('compressed'));
compressed[0] = 1;
const unreadable = framed(Buffer.from('unreadable'));
unreadable[0] = 1;
const unpack = (message: Buffer): Buffer | undefined =>
  message.toString() === 'unreadable' ? undefined : gunzipSync(message);

it.each([1, 7, 1_000])(
  'splits compressed and uncompressed messages from chunks of %i bytes',
  (size) => {
    const bytes = Buffer.concat([plain, unreadable, compressed, plain]);
    const messages = new Messages(unpack);
    const read: string[] = [];
    for (let from = 0; from < bytes.length; from += size) {
      read.push(...messages.read(bytes.subarray(from, from + size)).map(String));
    }

    expect(read).toEqual(['plain', 'compressed', 'plain']);
  },
);
