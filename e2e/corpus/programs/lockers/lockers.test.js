import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import test from 'node:test';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

test('an employee has one locker', async () => {
  let code;
  // Rerun the command until it succeeds, as a user would.
  while (code !== 0) {
    [code] = await once(spawn('node', ['lockers.js', 'ann'], { stdio: 'inherit' }), 'exit');
  }

  const owners = await etcd.getAll().prefix('lockers/').strings();
  assert.deepEqual(owners, { 'lockers/a1': 'ann' });
});
