// Rewrites a proxy's configuration whenever a host is added or removed.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });

async function follow(write) {
  const { kvs } = await etcd.getAll().prefix('hosts/').exec();
  const hosts = new Map(kvs.map(({ key, value }) => [`${key}`, `${value}`]));
  const writeAll = () => write([...hosts.values()].map((host) => `server ${host};`).join('\n'));
  writeAll();
  const watcher = await etcd.watch().prefix('hosts/').create();
  watcher.on('put', ({ key, value }) => writeAll(hosts.set(`${key}`, `${value}`)));
  watcher.on('delete', ({ key }) => writeAll(hosts.delete(`${key}`)));
  await new Promise((_, reject) => watcher.on('error', reject));
}

export async function followHosts(write) {
  for (;;) await follow(write).catch(() => sleep(100));
}
