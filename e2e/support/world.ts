// Clusters for tests: own home, own name, own addresses; gone afterwards, whatever happened. A test that
// leaves its cluster whole may share it with the next one of its file: booting costs more than most
// faults. Every runtime that can run here is in `runtimes`.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { checkHistory } from '@corral/checker';
import { Cluster, chooseRuntime, endAbandoned, removeTempDir } from '@corral/cluster';
import type {
  ClusterSpec,
  ClusterStatus,
  Counts,
  NodeStatus,
  RuntimeKind,
  Workload,
  WorkloadOptions,
} from '@corral/cluster';
import { EtcdClient } from '@corral/etcd-client';
import { poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';

/** What can run here: the suite is written against the facade only. */
export const runtimes = await runtimesHere();

const homePattern = /^corral-e2e-(\d+)-/;
let swept: Promise<void> | undefined;
let count = 0;
/** What the last test of this file gave back. */
let idle: World | undefined;

/** Requests a second of each client: load enough, and it leaves room to those who come up. */
const clientRate = 20;
/**
 * The same of one that knows all members and must not see one of them end: a connection that rests is closed
 * without a word, perhaps just when the next request is on its way.
 */
const freeClientRate = 30;
/** One for each of three members: none of them ends without a client. */
const clientsWithoutNodes = 3;

export class World {
  readonly cluster: Cluster;
  readonly home: string;
  readonly spec: ClusterSpec;
  /** How many times as long as usual is waited for what has to come. */
  patience = 1;
  readonly #clients: EtcdClient[] = [];
  readonly #loads: Workload[] = [];
  #isShared = false;

  private constructor(cluster: Cluster, home: string, spec: ClusterSpec) {
    this.cluster = cluster;
    this.home = home;
    this.spec = spec;
  }

  /**
   * The cluster of the last test that shared one, healed and emptied, when it is as wanted and has the
   * nodes and the code that it was booted with; else a new one. Tests that share leave it so that this can be.
   */
  static async share(wanted: Wanted = {}): Promise<World> {
    const before = idle;
    idle = undefined;
    if (before !== undefined) {
      const isWanted = isDeepStrictEqual(before.spec, specOf(wanted, before.spec.name));
      if (isWanted && (await before.#renew())) return before;
      await before.end();
    }
    const world = await World.boot(wanted);
    world.#isShared = true;
    return world;
  }

  /** Aborted, it rejects when all is undone. */
  static async boot(wanted: Wanted, signal?: AbortSignal): Promise<World> {
    await (swept ??= sweep());
    const home = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
    count += 1;
    const spec = specOf(wanted, `e2e-${process.pid}-${count}`);
    try {
      const { env: environment } = process;
      const options = { home, spec, environment, ...(signal === undefined ? {} : { signal }) };
      return new World(await Cluster.up(options), home, spec);
    } catch (error) {
      rmSync(home, { recursive: true, force: true });
      throw error;
    }
  }

  /** A client that knows the stores of these nodes (default: all). */
  async client(nodes?: readonly string[], timeoutMs = 10_000): Promise<EtcdClient> {
    const status = await this.cluster.status();
    return this.#connect(
      status.nodes.filter((node) => nodes?.includes(node.name) ?? true),
      timeoutMs,
    );
  }

  #connect(nodes: readonly NodeStatus[], timeoutMs = 10_000): EtcdClient {
    const endpoints = nodes.map((node) => node.clientUrls[0] ?? '');
    const client = new EtcdClient({ endpoints, timeoutMs });
    this.#clients.push(client);
    return client;
  }

  /**
   * Sets clients to work: one for each node named, through that node alone, or some that know all
   * central nodes.
   */
  async load(through?: readonly string[], options: WorkloadOptions = {}): Promise<Workload> {
    const clients = through?.length ?? clientsWithoutNodes;
    const load = this.cluster.workload({
      timeoutMs: 10_000,
      clients,
      rate: clients * (through === undefined ? freeClientRate : clientRate),
      ...(through === undefined ? {} : { through }),
      ...options,
    });
    this.#loads.push(load);
    await load.start();
    return load;
  }

  /** Runs a program on a node; its exit code and output. */
  async run(
    name: string,
    words: readonly string[],
  ): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }> {
    const node = await this.cluster.resolve(name);
    const [stdout, stderr] = [new Collector(), new Collector()];
    const access = this.cluster.access(node, process.env);
    const code = await access.run(words, { stdin: undefined, stdout, stderr });
    return { code, stdout: stdout.text, stderr: stderr.text };
  }

  /** kill -9 of the store's process alone. */
  async killStore(name: string): Promise<void> {
    const { pid } = await this.cluster.resolve(name);
    if (pid !== null) process.kill(pid, 'SIGKILL');
    else await this.run(name, ['systemctl', 'kill', '-s', 'SIGKILL', 'etcd2.service']);
  }

  /** The end of the store's log. */
  async log(name: string, lines = 200): Promise<string> {
    const access = this.cluster.access(await this.cluster.resolve(name), process.env);
    return (await access.lastLines('etcd2.service', lines)).join('\n');
  }

  async leader(
    options: { readonly not?: string; readonly withinMs?: number } = {},
  ): Promise<NodeStatus> {
    const { not, withinMs: within = 15_000 * this.patience } = options;
    return this.cluster.waitFor.leader({ within, ...(not === undefined ? {} : { not }) });
  }

  until<T>(
    look: (status: ClusterStatus) => T | undefined,
    what: string,
    within = 15_000 * this.patience,
  ): Promise<T> {
    return this.cluster.waitFor.until(what, look, { within });
  }

  healthy(within = 20_000 * this.patience): Promise<ClusterStatus> {
    return this.cluster.waitFor.healthy({ within });
  }

  /** Every central node holds the same value for `key`. */
  async everywhere(key: string, value: string): Promise<void> {
    const { nodes } = await this.cluster.status();
    for (const node of nodes.filter((one) => one.role === 'central' && one.state === 'running')) {
      const client = this.#connect([node]);
      await poll(
        async () => {
          const got = await client.keys.get(key).catch(() => undefined);
          return got?.node.value === value ? true : undefined;
        },
        { clock: systemClock, what: `${key} on ${node.name}`, timeoutMs: 10_000 * this.patience },
      );
    }
  }

  /** Every answer that clients got is true, up to a last look at what they wrote. */
  async expectNothingLost(load: Workload): Promise<Counts> {
    const verdict = checkHistory(await load.stop(20_000));
    assert.equal(verdict.kind, 'linearizable', JSON.stringify(verdict));
    assert.ok(load.counts.acknowledged > 0, 'nothing was acknowledged');
    return load.counts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#loads.splice(0).map((load) => load.halt()));
    for (const client of this.#clients.splice(0)) client.close();
    if (this.#isShared) giveBack(this);
    else await this.end();
  }

  async end(): Promise<void> {
    await this.cluster.down();
    rmSync(this.home, { recursive: true, force: true });
  }

  /** False where the last test left something that healing does not mend. */
  async #renew(): Promise<boolean> {
    try {
      const names = [
        ...Array.from({ length: this.spec.central }, (_, i) => `n${i + 1}`),
        ...Array.from({ length: this.spec.workers }, (_, i) => `w${i + 1}`),
      ];
      const planned = this.cluster.plan.nodes.map(({ name }) => name);
      if (planned.sort().join() !== names.join()) return false;
      const { nodes } = await this.cluster.reset();
      return nodes.every(({ dev }) => Object.keys(dev).length === 0);
    } catch {
      return false;
    }
  }
}

/** What runs that were killed have left. */
async function sweep(): Promise<void> {
  for (const name of readdirSync(tmpdir())) {
    const [, maker] = homePattern.exec(name) ?? [];
    if (maker === undefined || existsSync(`/proc/${maker}`)) continue;
    const home = join(tmpdir(), name);
    // What is mounted there keeps a cluster from being removed, not from being ended.
    await endAbandoned(home).catch(() => undefined);
    await removeTempDir(home);
  }
}

function giveBack(world: World): void {
  idle = world;
}

/** Ends the cluster that the tests of a file have shared. */
export async function endShared(): Promise<void> {
  const world = idle;
  idle = undefined;
  await world?.end();
}

type Wanted = Partial<Omit<ClusterSpec, 'name'>>;

/** Most scenarios need this: the settings of a default cluster, but a store that died is started again after 5 seconds, not after CoreOS's 10. */
export function usual(runtime: RuntimeKind): Wanted {
  const central = {
    file: 'usual.yaml',
    text: `#cloud-config
coreos:
  etcd2:
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      drop-ins:
        - name: 50-soon.conf
          content: |
            [Service]
            RestartSec=5s
`,
  };
  return { runtime, central: 3, workers: 1, cloudConfigs: { central }, set: { defaults: '3.6' } };
}

/** Scenarios that are not about what clients see of a lost leader need not wait for elections. */
function specOf(wanted: Wanted, name: string): ClusterSpec {
  const usual = { runtime: 'process', central: 3, workers: 2, cloudConfigs: {} } as const;
  const failover = wanted.store === 'etcd' ? undefined : 'quick';
  return { ...usual, failover, ignoreUnknown: false, ...wanted, name };
}

class Collector extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

async function runtimesHere(): Promise<readonly RuntimeKind[]> {
  const { runtime, why } = await chooseRuntime(process.env);
  if (runtime === 'docker') return ['process', 'docker'];
  reportNotTested(`containers are not tested here: ${why}`);
  return ['process'];
}

/** Names of the central nodes, leader first. */
export function centralNames(status: ClusterStatus): string[] {
  const names = status.nodes.filter((node) => node.role === 'central').map((node) => node.name);
  return names.sort((a, b) => Number(b === status.leader) - Number(a === status.leader));
}
