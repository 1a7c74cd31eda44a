// Tests splitting of stream data into messages, for any chunk size.
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { MessageSplitter, frameMessage } from '../src/messages.js';

const uncompressed = frameMessage(Buffer.from('plain'));
const compressed = frameMessage(gzipSync('compressed'));
compressed[0] = 1;
const unreadable = frameMessage(Buffer.from('unreadable'));
unreadable[0] = 1;
const decompress = (message: Buffer): Buffer | undefined =>
  message.toString() === 'unreadable' ? undefined : gunzipSync(message);

it.each([1, 7, 1_000])(
  'splits compressed and uncompressed messages from chunks of %i bytes',
  (size) => {
    const bytes = Buffer.concat([uncompressed, unreadable, compressed, uncompressed]);
    const splitter = new MessageSplitter(decompress);
    const received: string[] = [];
    for (let offset = 0; offset < bytes.length; offset += size) {
      received.push(...splitter.read(bytes.subarray(offset, offset + size)).map(String));
    }

    expect(received).toEqual(['plain', 'compressed', 'plain']);
  },
);
