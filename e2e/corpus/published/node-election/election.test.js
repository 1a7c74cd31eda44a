// Two candidates use an election from npm's etcd3. Each must get to lead, but never both at once.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

test('one leader at a time', async () => {
  let leaders = 0;
  const work = async () => {
    leaders += 1;
    assert.equal(leaders, 1, 'two leaders at a time');
    await sleep(100);
    leaders -= 1;
  };
  const candidate = async (name) => {
    const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });
    const election = etcd.election('printer', 5);
    for (let hasLed = false; !hasLed;) {
      const campaign = election.campaign(name);
      try {
        await campaign.wait();
        await work();
        hasLed = true;
      } catch (error) {
        if (error instanceof assert.AssertionError) throw error;
        await sleep(100);
      }
      // If this fails, the campaign's lease expires on its own.
      await campaign.resign().catch(() => {});
    }
    etcd.close();
  };
  await Promise.all([candidate('ann'), candidate('bob')]);
});
