// Adds songs to a library, and skips those that it already has: node songs.js GENRE TITLE...
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });

async function repeated(request) {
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
  const known = await repeated(() => etcd.get(`songs/${title}`));
  if (known !== null) continue;
  await repeated(() => etcd.put(`songs/${title}`).value(genre));
  await repeated(() => etcd.put(`genres/${genre}/${title}`).value(''));
}
process.exit();
