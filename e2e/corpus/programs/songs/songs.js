// Adds songs to a library, and skips those that it already has: node songs.js GENRE TITLE...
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

const [genre, ...titles] = process.argv.slice(2);
for (const title of titles) {
  const existing = await retry(() => etcd.get(`songs/${title}`));
  if (existing !== null) continue;
  await retry(() => etcd.put(`songs/${title}`).value(genre));
  await retry(() => etcd.put(`genres/${genre}/${title}`).value(''));
}
process.exit();
