import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { register } from './registration.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

async function waitUntilRegistered(name) {
  for (let tries = 0; tries < 150; tries += 1) {
    if ((await etcd.get(`services/${name}`)) !== null) return;
    await sleep(100);
  }
  assert.fail(`${name} is not registered`);
}

test('a running service stays registered', async () => {
  void register('mail', 'http://10.0.0.7:25');
  await waitUntilRegistered('mail');
  await sleep(1500);
  await waitUntilRegistered('mail');
});
