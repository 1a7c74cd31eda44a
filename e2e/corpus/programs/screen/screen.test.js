import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { share, stopSharing } from './screen.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

async function speakNext(person) {
  await sleep(300);
  await share('monday', person);
}

test('the next speaker takes over', async () => {
  await share('monday', 'Ann');

  await Promise.all([stopSharing('monday', 'Ann'), speakNext('Bob')]);

  assert.equal(await etcd.get('screens/monday'), 'Bob');
});
