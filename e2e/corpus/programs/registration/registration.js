// Keeps a service registered in etcd for as long as it runs.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

export async function register(name, url) {
  const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });
  for (;;) {
    const lease = etcd.lease(1);
    try {
      await lease.put(`services/${name}`).value(url);
      return;
    } catch {
      lease.release();
      await sleep(100);
    }
  }
}
