// Stores notes in etcd.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const [url] = process.env.ETCD_ENDPOINTS.split(',');
const etcd = new Etcd3({ hosts: url });

async function retry(request) {
  for (let tries = 1; ; tries += 1) {
    try {
      return await request();
    } catch (error) {
      if (tries === 100) throw error;
      await sleep(100);
    }
  }
}

export async function save(name, text) {
  await retry(() => etcd.put(`notes/${name}`).value(text));
}

export function load(name) {
  return retry(() => etcd.get(`notes/${name}`).string());
}
