import { systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { PassThroughProxy } from '../../src/index.js';
import { GrpcClient } from '../support/grpc-client.js';
import { startCorralStore } from '../support/store.js';

it('buffers requests until every `hold()` has been released', async () => {
  const store = await startCorralStore();
  onTestFinished(() => store.stop());
  const proxy = await PassThroughProxy.open({ member: store.url, clock: systemClock });
  onTestFinished(() => proxy.close());
  using client = new GrpcClient(proxy.url);
  using directClient = new GrpcClient(store.url);
  await client.call('put', { key: 'a', value: '1' });

  proxy.hold();
  const heldPut = client.call('put', { key: 'a', value: '2' });
  proxy.hold();
  proxy.release();
  for (let i = 0; i < 10; i += 1) await directClient.call('put', { key: 'a', value: '3' });
  proxy.release();
  await heldPut;

  expect((await client.call('range', { key: 'a' })).kvs[0]?.value).toBe('2');
});
