// Workers take jobs from etcd and send a letter for each. The worker that deletes a job sends its letter.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

export function connect(urls = process.env.ETCD_ENDPOINTS) {
  return new Etcd3({ hosts: urls.split(',') });
}

/** Retries, because etcd can be unavailable. After some errors the client sends nothing for 5 s. */
async function retry(request) {
  for (let i = 0; i < 100; i += 1) {
    try {
      return await request();
    } catch {
      await sleep(100);
    }
  }
  return request();
}

async function take(etcd, key, worker) {
  const deleteJob = () => etcd.if(key, 'Version', '>', 0).then(etcd.delete().key(key)).commit();
  const { succeeded } = await retry(deleteJob);
  return succeeded;
}

/** Returns the letters that were sent. */
export async function work(worker = 'w1') {
  const etcd = connect();
  const letters = [];
  const jobs = await retry(() => etcd.getAll().prefix('jobs/').sort('Key', 'Ascend').strings());
  for (const [key, name] of Object.entries(jobs)) {
    if (await take(etcd, key, worker)) letters.push(`to ${name}`);
  }
  etcd.close();
  return letters;
}
