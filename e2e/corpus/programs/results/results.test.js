import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { report } from './results.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

async function count(station, votes) {
  // A station with more votes takes longer to count them.
  await sleep(votes);
  await report(station, votes);
}

test('the results include every station', async () => {
  const votes = { harbour: 100, school: 700 };

  await Promise.all(Object.entries(votes).map(([station, total]) => count(station, total)));

  assert.deepEqual(JSON.parse(await etcd.get('results')), votes);
});
