import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { showChat } from './chat.js';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

test('each message is shown', async () => {
  const shown = [];
  void showChat((line) => shown.push(line));
  while (shown.length === 0) await sleep(20);

  await etcd.put('chat/1').value('Ann: hello');
  await etcd.put('chat/2').value('Bob: hi');

  for (let tries = 0; tries < 100 && !shown.includes('Bob: hi'); tries += 1) await sleep(50);
  const messages = shown.filter((line) => line !== '- connected -');
  assert.deepEqual(messages, ['Ann: hello', 'Bob: hi']);
});
