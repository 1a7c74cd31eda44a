// Tracks who is sharing their screen in a meeting. The last person to start sharing wins.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });

async function retry(request) {
  for (;;) {
    try {
      return await request();
    } catch {
      await sleep(100);
    }
  }
}

export async function share(meeting, person) {
  await retry(() => etcd.put(`screens/${meeting}`).value(person));
}

export async function stopSharing(meeting, person) {
  const key = `screens/${meeting}`;
  await retry(async () => {
    if ((await etcd.get(key)) === person) await etcd.delete().key(key);
  });
}
