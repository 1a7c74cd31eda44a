// Keeps a local cache of a shop's prices up to date with a watch.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });

export const prices = new Map();

async function follow() {
  const { kvs, header } = await etcd.getAll().prefix('prices/').exec();
  for (const { key, value } of kvs) prices.set(`${key}`, `${value}`);
  const next = Number(header.revision) + 1;
  const watcher = await etcd.watch().prefix('prices/').startRevision(next).create();
  watcher.on('put', ({ key, value }) => prices.set(`${key}`, `${value}`));
  watcher.on('delete', ({ key }) => prices.delete(`${key}`));
  await new Promise((_, reject) => watcher.on('error', reject));
}

export async function followPrices() {
  for (;;) await follow().catch(() => sleep(100));
}
