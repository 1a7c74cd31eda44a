import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import test from 'node:test';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.CORRAL_DIRECT_ENDPOINTS.split(',') });

async function addSongs(...args) {
  const child = spawn('node', ['songs.js', ...args], { stdio: 'inherit' });
  const [code] = await once(child, 'exit');
  // After a crash, run the command again to add the remaining songs.
  if (code !== 0) await addSongs(...args);
}

test('songs are found by their genre', async () => {
  await addSongs('jazz', 'Naima', 'Misty');

  const keys = await etcd.getAll().prefix('genres/jazz/').keys();
  assert.deepEqual(keys, ['genres/jazz/Misty', 'genres/jazz/Naima']);
});
