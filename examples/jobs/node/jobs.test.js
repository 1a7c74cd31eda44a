import assert from 'node:assert/strict';
import test from 'node:test';
import { connect, work } from './jobs.js';

test('each letter is sent', async () => {
  // Corral injects no faults at this address, so the test's own requests use it.
  const etcd = connect(process.env.CORRAL_DIRECT_ENDPOINTS);
  for (const [i, name] of ['Ann', 'Bob', 'Cid'].entries()) await etcd.put(`jobs/${i}`).value(name);
  etcd.close();

  assert.deepEqual(await work(), ['to Ann', 'to Bob', 'to Cid']);
});
