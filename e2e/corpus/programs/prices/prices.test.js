import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { followPrices, prices } from './prices.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

test('a deleted price is removed from the cache', async () => {
  await etcd.put('prices/rice').value('3');
  await etcd.put('prices/tea').value('5');
  void followPrices();
  for (let tries = 0; tries < 100 && prices.size < 2; tries += 1) await sleep(100);

  await etcd.delete().key('prices/tea');

  for (let tries = 0; tries < 100 && prices.size > 1; tries += 1) await sleep(100);
  assert.deepEqual([...prices], [['prices/rice', '3']]);
});
