import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { followHosts } from './hosts.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

test('a new host gets into the configuration', async () => {
  await etcd.put('hosts/a').value('10.0.0.1');
  let written = '';
  void followHosts((text) => (written = text));
  const untilWritten = async (text) => {
    for (let tries = 0; tries < 100 && written !== text; tries += 1) await sleep(100);
    assert.equal(written, text);
  };
  await untilWritten('server 10.0.0.1;');
  // Without a fault, this is enough time for the watch to start, even on a busy machine.
  await sleep(1000);

  await etcd.put('hosts/b').value('10.0.0.2');

  await untilWritten('server 10.0.0.1;\nserver 10.0.0.2;');
});
