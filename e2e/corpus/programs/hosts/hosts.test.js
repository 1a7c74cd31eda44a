import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { followHosts } from './hosts.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

test('a new host is added to the configuration', async () => {
  await etcd.put('hosts/a').value('10.0.0.1');
  let config = '';
  void followHosts((text) => (config = text));
  const waitForConfig = async (text) => {
    for (let tries = 0; tries < 100 && config !== text; tries += 1) await sleep(100);
    assert.equal(config, text);
  };
  await waitForConfig('server 10.0.0.1;');
  // Without a fault, this is enough time for the watch to start, even on a busy machine.
  await sleep(1000);

  await etcd.put('hosts/b').value('10.0.0.2');

  await waitForConfig('server 10.0.0.1;\nserver 10.0.0.2;');
});
