// Creates an invoice for each order. Invoice numbers must have no gaps.
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const etcd = new Etcd3({ hosts: process.env.ETCD_ENDPOINTS.split(',') });

async function isTaken(number, order) {
  const key = `invoices/${number}`;
  for (;;) {
    try {
      const put = etcd.put(key).value(order);
      const { succeeded } = await etcd.if(key, 'Version', '==', 0).then(put).commit();
      return !succeeded;
    } catch {
      await sleep(100);
    }
  }
}

/** Returns the number of the new invoice. */
export async function createInvoice(order) {
  let number = 1;
  while (await isTaken(number, order)) number += 1;
  return number;
}
