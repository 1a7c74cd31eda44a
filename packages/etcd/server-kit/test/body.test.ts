// Tests of the size limit on request bodies.
import type { IncomingMessage } from 'node:http';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { readBody } from '../src/body.js';

function readChunks(chunks: readonly Buffer[], isEnded: boolean): Promise<Buffer | undefined> {
  const request = Object.assign(new PassThrough(), { complete: isEnded });
  const body = readBody(request as unknown as IncomingMessage, 4);
  for (const chunk of chunks) request.write(chunk);
  if (isEnded) request.end();
  return body;
}

it('returns a body up to the limit, and undefined for a larger one', async () => {
  const [ab, cd, e] = [Buffer.from('ab'), Buffer.from('cd'), Buffer.from('e')];

  expect(await readChunks([ab, cd], true)).toEqual(Buffer.from('abcd'));
  expect(await readChunks([ab, cd, e], true)).toBeUndefined();
});

it('gives up on an endless body and stops reading it', async () => {
  const request = new PassThrough();
  const body = readBody(request as unknown as IncomingMessage, 4);
  for (const chunk of Array<Buffer>(70).fill(Buffer.alloc(2 ** 20))) request.write(chunk);

  expect(await body).toBeUndefined();
  expect(request.isPaused()).toBe(true);
});
