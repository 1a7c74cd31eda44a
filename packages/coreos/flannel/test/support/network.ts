// Test helpers for leases. Each test network has its own key prefix in a shared real store, and its
// nodes run on a manual clock.
import { seededPrng, silentLogger } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import type { EtcdClient } from '@corral/etcd-client';
import { startTestStore } from '@corral/kv-raft/testing';
import type { TestStore } from '@corral/kv-raft/testing';
import { afterAll, beforeAll, vi } from 'vitest';
import type { AcquireSubnetOptions } from '../../src/acquire-subnet.js';
import { LeaseManager } from '../../src/lease-manager.js';
import type { LeaseManagerOptions } from '../../src/lease-manager.js';
import { LeaseRegistry } from '../../src/lease-registry.js';
import { parseNetworkConfig } from '../../src/network-config.js';
import { formatSubnet } from '../../src/subnet.js';

/** Starts one store for all tests of a file. */
export function useStore(): () => EtcdClient {
  let store: TestStore;
  beforeAll(async () => {
    store = await startTestStore();
  });
  afterAll(() => store.close());
  return () => store.client;
}

type Interceptor = (send: () => Promise<unknown>, method: string, key: string) => Promise<unknown>;

/** Returns a client whose key requests pass through `interceptor`. */
export function withInterceptor(
  client: EtcdClient,
  interceptor: Interceptor,
): Pick<EtcdClient, 'keys' | 'watch'> {
  const keys = new Proxy(client.keys, {
    get: (target, name) => {
      const method = Reflect.get(target, name) as (...args: unknown[]) => Promise<unknown>;
      return (...args: unknown[]) => {
        return interceptor(() => method.apply(target, args), String(name), String(args[0]));
      };
    },
  });
  return { keys, watch: (key, options) => client.watch(key, options) };
}

/**
 * Limits the requests in flight to `max` and queues the rest in order, so that a request that was
 * sent gets its response quickly.
 */
export function limitConcurrency(max: number): Interceptor {
  const waiting: (() => void)[] = [];
  let freeSlots = max;
  return async (send) => {
    if (freeSlots > 0) freeSlots -= 1;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    try {
      return await send();
    } finally {
      const next = waiting.shift();
      if (next === undefined) freeSlots += 1;
      else next();
    }
  };
}

let networkCount = 0;
let nodeCount = 0;

export type TestNode = {
  readonly log: RecordingLog;
  /** Every subnet that the node has held. */
  readonly subnets: readonly string[];
  /** The changes that it saw in other nodes' leases, such as `+10.1.2.0/24 10.0.0.2`. */
  readonly events: readonly string[];
};

export class TestNetwork {
  readonly prefix: string;
  readonly clock = new ManualClock();
  readonly registry: LeaseRegistry;
  readonly #etcd: EtcdClient;
  readonly #managers: LeaseManager[] = [];

  constructor(etcd: EtcdClient) {
    networkCount += 1;
    this.prefix = `/network-${networkCount}`;
    this.#etcd = etcd;
    this.registry = new LeaseRegistry({ etcd, prefix: this.prefix });
  }

  node(
    publicIp: string,
    overrides: { nodeId?: string; config?: object } = {},
  ): AcquireSubnetOptions {
    const { nodeId, config = { Network: '10.1.0.0/16' } } = overrides;
    return {
      registry: this.registry,
      config: parseNetworkConfig(JSON.stringify(config)),
      holder: { publicIp, nodeId },
      clock: this.clock,
      prng: seededPrng((nodeCount += 1)),
      logger: silentLogger,
    };
  }

  start(options: AcquireSubnetOptions, overrides: Partial<LeaseManagerOptions> = {}): TestNode {
    const log = new RecordingLog();
    const subnets: string[] = [];
    const events: string[] = [];
    const manager = new LeaseManager({
      ...options,
      logger: log,
      onSubnet: (subnet) => void subnets.push(formatSubnet(subnet)),
      onChanges: ({ added, removed }) => {
        events.push(...removed.map(({ subnet }) => `-${formatSubnet(subnet)}`));
        events.push(
          ...added.map(({ subnet, holder }) => `+${formatSubnet(subnet)} ${holder?.publicIp}`),
        );
      },
      ...overrides,
    });
    this.#managers.push(manager);
    return { log, subnets, events };
  }

  /** Writes a lease directly, as an operator or another program would. */
  async write(name: string, value: string, ttl?: number): Promise<void> {
    await this.#etcd.keys.set(`${this.prefix}/subnets/${name}`, value, { ttl });
  }

  async remove(name: string): Promise<void> {
    await this.#etcd.keys.delete(`${this.prefix}/subnets/${name}`);
  }

  /** Returns the lease values by key name. */
  async values(): Promise<Readonly<Record<string, string | undefined>>> {
    const { node } = await this.#etcd.keys.get(`${this.prefix}/subnets`, { recursive: true });
    const values: Record<string, string | undefined> = {};
    for (const { key, value } of node.nodes) values[key.slice(key.lastIndexOf('/') + 1)] = value;
    return values;
  }

  async ttlOf(name: string): Promise<number | undefined> {
    return (await this.#etcd.keys.get(`${this.prefix}/subnets/${name}`)).node.ttl;
  }

  async advanceUntil(assertion: () => void | Promise<void>): Promise<void> {
    await vi.waitFor(
      async () => {
        await this.clock.advance(100);
        await assertion();
      },
      { timeout: 30_000, interval: 10 },
    );
  }

  async close(): Promise<void> {
    await Promise.all(this.#managers.splice(0).map((manager) => manager.close()));
  }
}
