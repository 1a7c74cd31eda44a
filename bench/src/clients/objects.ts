// Loads many equally sized objects into a cluster. Both sides get the same data. With the v3 API,
// it is written in transactions of up to 1 MiB.
import { Agent } from 'node:http';
import { rpcs } from '@corral/v3-protocol';
import { GrpcClient } from './grpc-client.js';
import { sendRequest } from '../harness/http.js';
import type { BenchCluster } from '../harness/bench-cluster.js';

/** Flags that let a member store all objects and accept large transactions. */
export const largeStoreFlags = [
  '--max-txn-ops',
  '10000',
  '--quota-backend-bytes',
  `${8 * 2 ** 30}`,
];

export type ObjectSet = {
  /** Every key starts with this prefix and a slash. */
  readonly prefix: string;
  readonly count: number;
  readonly valueBytes: number;
};

const transactionBytes = 2 ** 20;
const operationsMax = 10_000;
const transactionConcurrency = 4;
const connections = 64;
const retryTimeoutMs = 60_000;

const objectKey = ({ prefix }: ObjectSet, i: number): string =>
  `${prefix}/k${i.toString().padStart(7, '0')}`;

export async function fillV3(cluster: BenchCluster, objects: ObjectSet): Promise<void> {
  const { count, valueBytes } = objects;
  const objectBytes = objectKey(objects, 0).length + valueBytes;
  const batchSize = Math.max(
    1,
    Math.min(operationsMax, Math.floor(transactionBytes / (objectBytes + 16))),
  );
  const { clientUrl } = await cluster.waitForLeader();
  using grpcClient = new GrpcClient(clientUrl);
  await runConcurrently(transactionConcurrency, Math.ceil(count / batchSize), async (batch) => {
    const txn = buildPutTransaction(
      objects,
      batch * batchSize,
      Math.min((batch + 1) * batchSize, count),
    );
    await retryWrite(() => grpcClient.call(rpcs.txn, txn));
  });
}

/** `end` is exclusive. */
export function buildPutTransaction(objects: ObjectSet, start: number, end: number) {
  const value = 'v'.repeat(objects.valueBytes);
  const success = Array.from({ length: end - start }, (_, i) => ({
    requestPut: { key: objectKey(objects, start + i), value },
  }));
  return { success };
}

export async function fillV2(cluster: BenchCluster, objects: ObjectSet): Promise<void> {
  const { clientUrl } = await cluster.waitForLeader();
  const body = `value=${'v'.repeat(objects.valueBytes)}`;
  const agent = new Agent({ keepAlive: true });
  await runConcurrently(connections, objects.count, async (i) => {
    const { status } = await sendRequest(
      'PUT',
      `${clientUrl}/v2/keys/${objectKey(objects, i)}`,
      body,
      {
        agent,
      },
    );
    if (status > 201) throw new Error(`${clientUrl} rejected a key: status ${status}`);
  });
  agent.destroy();
}

/** A member under this much load may reject writes. Writing a key twice is harmless. */
async function retryWrite(write: () => Promise<unknown>): Promise<void> {
  const deadline = performance.now() + retryTimeoutMs;
  for (;;) {
    try {
      await write();
      return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}

async function runConcurrently(
  workers: number,
  count: number,
  work: (i: number) => Promise<void>,
): Promise<void> {
  const indexes = Array.from({ length: count }, (_, i) => i).values();
  const worker = async (): Promise<void> => {
    for (const i of indexes) await work(i);
  };
  await Promise.all(Array.from({ length: workers }, worker));
}
