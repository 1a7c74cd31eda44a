import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import test from 'node:test';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

/** Simulates a machine that restarts digest.js until it exits with 0. */
async function runMachine(signal) {
  for (let code; code !== 0;) {
    [code] = await once(spawn('node', ['digest.js'], { signal, stdio: 'inherit' }), 'exit');
  }
}

test('the digest contains all news items', { timeout: 20_000 }, async ({ signal }) => {
  await etcd.put('news/1').value('Rain is coming.');
  await etcd.put('news/2').value('The museum is open again.');

  await Promise.all([runMachine(signal), runMachine(signal)]);

  assert.equal(await etcd.get('digest/today'), 'Rain is coming. The museum is open again.');
});
