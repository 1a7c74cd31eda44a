// Writes today's news digest. Several machines run this, and the one that gets the lock does the work.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });
const writerId = randomUUID();

async function tryLock() {
  const put = etcd.put('digest/writer').value(writerId);
  const { succeeded } = await etcd.if('digest/writer', 'Version', '==', 0).then(put).commit();
  return succeeded || (await etcd.get('digest/writer')) === writerId;
}

async function write() {
  const news = await etcd.getAll().prefix('news/').strings();
  const put = etcd.put('digest/today').value(Object.values(news).join(' '));
  const unlock = etcd.delete().key('digest/writer');
  await etcd.if('digest/writer', 'Value', '==', writerId).then(put, unlock).commit();
}

async function tryWriteDigest() {
  try {
    if ((await etcd.get('digest/today')) !== null) return true;
    if (await tryLock()) await write();
  } catch {
    // The caller retries.
  }
  return false;
}

while (!(await tryWriteDigest())) await sleep(100);
process.exit();
