// Tests that a watch that starts after `clearStore` does not receive the deletions of the old keys.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { startEmbeddedStore } from '@corral/kv-raft';
import { expect, it, onTestFinished } from 'vitest';
import { clearStore } from '../../../src/model/store-adapters/contents.js';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

it('does not replay deleted keys to a watch from the current revision', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-contents-'));
  const store = await startEmbeddedStore({
    dataDir,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    pid: process.pid,
    enableV3: true,
    onFatal: (error) => {
      throw error;
    },
  });
  onTestFinished(async () => {
    await store.close();
    rmSync(dataDir, { recursive: true, force: true });
  });
  const post = (path: string, body: object): Promise<Response> =>
    fetch(`${store.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
  const appRange = { key: base64('app/'), range_end: base64('app0') };
  await post('kv/put', { key: base64('app/old') });

  await clearStore([store.clientUrl]);

  const rangeResponse = (await (await post('kv/range', appRange)).json()) as {
    header: { revision: string };
  };
  const { revision: start_revision } = rangeResponse.header;
  const watch = await post('watch', { create_request: { ...appRange, start_revision } });
  await post('kv/put', { key: base64('app/new') });
  let received = '';
  for await (const chunk of watch.body!.pipeThrough(new TextDecoderStream())) {
    received += chunk;
    if (received.includes(base64('app/new'))) break;
  }
  expect(received).not.toContain(base64('app/old'));
});
