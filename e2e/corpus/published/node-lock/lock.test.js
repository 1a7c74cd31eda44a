// Two workers share a lock from npm's etcd3. They must never both be in the critical section.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const rounds = 3;

test('one worker at a time', async () => {
  let inside = 0;
  const work = async () => {
    inside += 1;
    assert.equal(inside, 1, 'two workers are in the critical section');
    await sleep(50);
    inside -= 1;
  };
  const worker = async () => {
    const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });
    for (let done = 0; done < rounds;) {
      let isDone = false;
      try {
        await etcd
          .lock('report')
          .ttl(5)
          .do(async () => {
            await work();
            isDone = true;
          });
      } catch (error) {
        if (error instanceof assert.AssertionError) throw error;
        // The other worker holds the lock, or etcd did not respond.
        await sleep(30);
      }
      if (isDone) done += 1;
    }
    etcd.close();
  };
  await Promise.all([worker(), worker()]);
});
