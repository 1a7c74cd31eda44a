// Creates v2 and v3 clients that are closed when the test ends, and waits for conditions.
import { poll, systemClock } from '@corral/kit';
import { onTestFinished } from 'vitest';
import type { EtcdClientOptions } from '../../src/sender.js';
import { EtcdClient } from '../../src/etcd-client.js';
import { Etcd3Client } from '../../src/v3/index.js';

type Options = Omit<EtcdClientOptions, 'endpoints'>;

export function createClient(endpoints: readonly string[], options: Options = {}): EtcdClient {
  const etcd = new EtcdClient({ endpoints, ...options });
  onTestFinished(() => etcd.close());
  return etcd;
}

export function createV3Client(endpoints: readonly string[], options: Options = {}): Etcd3Client {
  const etcd = new Etcd3Client({ endpoints, ...options });
  onTestFinished(() => etcd.close());
  return etcd;
}

export async function waitUntil(
  description: string,
  condition: () => boolean | Promise<boolean>,
): Promise<void> {
  const attempt = async (): Promise<true | undefined> => ((await condition()) ? true : undefined);
  await poll(attempt, { clock: systemClock, what: description, timeoutMs: 30_000 });
}
