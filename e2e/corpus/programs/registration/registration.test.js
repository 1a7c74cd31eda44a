import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { register } from './registration.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

async function untilListed(name) {
  for (let tries = 0; tries < 150; tries += 1) {
    if ((await etcd.get(`services/${name}`)) !== null) return;
    await sleep(100);
  }
  assert.fail(`${name} is not in the list`);
}

test('a service stays in the list', async () => {
  void register('mail', 'http://10.0.0.7:25');
  await untilListed('mail');
  await sleep(1500);
  await untilListed('mail');
});
