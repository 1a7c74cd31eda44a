// Collects the results of an election. Each polling station adds its vote count.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });

async function add(station, votes) {
  const results = JSON.parse((await etcd.get('results')) ?? '{}');
  results[station] = votes;
  await etcd.put('results').value(JSON.stringify(results));
}

export async function report(station, votes) {
  for (;;) {
    try {
      return await add(station, votes);
    } catch {
      await sleep(100);
    }
  }
}
