// Assigns a locker to an employee: node lockers.js NAME
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const lockers = ['a1', 'a2', 'a3', 'b1', 'b2', 'b3'];
const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });
const [name] = process.argv.slice(2);

async function retry(request) {
  for (;;) {
    try {
      return await request();
    } catch {
      await sleep(100);
    }
  }
}

/** Tries to reserve a locker. Returns false if someone else took it first. */
async function take(locker) {
  const key = `lockers/${locker}`;
  const put = etcd.put(key).value(name);
  await retry(() => etcd.if(key, 'Version', '==', 0).then(put).commit());
  return (await retry(() => etcd.get(key))) === name;
}

async function findLocker() {
  const taken = await retry(() => etcd.getAll().prefix('lockers/').keys());
  for (const locker of lockers) {
    if (!taken.includes(`lockers/${locker}`) && (await take(locker))) return locker;
  }
  throw new Error('all lockers are taken');
}

if ((await retry(() => etcd.get(`employees/${name}`))) === null) {
  const locker = await findLocker();
  await retry(() => etcd.put(`employees/${name}`).value(locker));
}
process.exit();
