// Loads many equally sized objects into a cluster. Both sides get the same data, in the largest
// transactions that a member accepts.
import { Agent } from 'node:http';
import { rpcs } from '@corral/etcd3';
import { Caller } from './caller.js';
import { exchange } from './http.js';
import type { Trio } from './trio.js';

/** Flags that let a member store all objects and accept large transactions. */
export const largeFlags = ['--max-txn-ops', '10000', '--quota-backend-bytes', `${8 * 2 ** 30}`];

export type Objects = {
  /** Every key starts with this prefix and a slash. */
  readonly prefix: string;
  readonly count: number;
  readonly valueBytes: number;
};

const transactionBytes = 2 ** 20;
const operationsMost = 10_000;
const transactionsAtOnce = 4;
const connections = 64;
const patienceMs = 60_000;

const keyOf = ({ prefix }: Objects, i: number): string =>
  `${prefix}/k${i.toString().padStart(7, '0')}`;

export async function fill(trio: Trio, objects: Objects): Promise<void> {
  const { count, valueBytes } = objects;
  const least = keyOf(objects, 0).length + valueBytes;
  const size = Math.max(1, Math.min(operationsMost, Math.floor(transactionBytes / (least + 16))));
  const { client } = await trio.leader();
  using caller = new Caller(client);
  await atOnce(transactionsAtOnce, Math.ceil(count / size), async (part) => {
    const txn = transactionOf(objects, part * size, Math.min((part + 1) * size, count));
    await persistently(() => caller.call(rpcs.txn, txn));
  });
}

/** Builds a transaction that writes the objects from index `start` up to, but not including, `end`. */
export function transactionOf(objects: Objects, begin: number, end: number) {
  const value = 'v'.repeat(objects.valueBytes);
  const success = Array.from({ length: end - begin }, (_, i) => ({
    requestPut: { key: keyOf(objects, begin + i), value },
  }));
  return { success };
}

/** Writes the objects through the v2 API, which takes one key per request. */
export async function fillV2(trio: Trio, objects: Objects): Promise<void> {
  const { client } = await trio.leader();
  const body = `value=${'v'.repeat(objects.valueBytes)}`;
  const agent = new Agent({ keepAlive: true });
  await atOnce(connections, objects.count, async (i) => {
    const { status } = await exchange('PUT', `${client}/v2/keys/${keyOf(objects, i)}`, body, {
      agent,
    });
    if (status > 201) throw new Error(`${client} rejected a key: status ${status}`);
  });
  agent.destroy();
}

/** Retries a write, because a member under this much load may reject some. Writing a key twice is harmless. */
async function persistently(write: () => Promise<unknown>): Promise<void> {
  const end = performance.now() + patienceMs;
  for (;;) {
    try {
      await write();
      return;
    } catch (error) {
      if (performance.now() > end) throw error;
    }
  }
}

async function atOnce(
  workers: number,
  count: number,
  work: (i: number) => Promise<void>,
): Promise<void> {
  const next = Array.from({ length: count }, (_, i) => i).values();
  const worker = async (): Promise<void> => {
    for (const i of next) await work(i);
  };
  await Promise.all(Array.from({ length: workers }, worker));
}
