// `ClusterFixture` gives a test a cluster with its own CORRAL_HOME, name and addresses, and removes
// the cluster afterwards even if the test fails.
// Booting takes longer than most faults, so a test that leaves its cluster intact can share it with
// the next test in the same file.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { checkHistory } from '@corral/checker';
import { Cluster, chooseRuntime, removeAbandonedClusters, removeTempDir } from '@corral/cluster';
import type {
  ClusterSpec,
  ClusterStatus,
  OperationCounts,
  NodeStatus,
  RuntimeKind,
  Workload,
  WorkloadOptions,
} from '@corral/cluster';
import { EtcdClient } from '@corral/etcd-client';
import { poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';

/**
 * The runtimes that are available on this host. Tests use only the public `Cluster` API, so they
 * can run on any of them.
 */
export const runtimes = await detectRuntimes();

const homePattern = /^corral-e2e-(\d+)-/;
let staleHomeCleanup: Promise<void> | undefined;
let bootCount = 0;
/** The shared fixture that the previous test in this file released. */
let idleFixture: ClusterFixture | undefined;

/**
 * Requests per second for a client that is pinned to one node. This is enough load, and leaves
 * capacity for nodes that are starting.
 */
const pinnedClientRate = 20;
/**
 * Requests per second for a client that knows all members and must not notice when one of them
 * stops. The rate is higher because an idle connection is closed without notice, possibly just as
 * the next request is sent.
 */
const unpinnedClientRate = 30;
/** One client for each of three members, so that any member that stops has a client. */
const unpinnedClientCount = 3;

export class ClusterFixture {
  readonly cluster: Cluster;
  readonly home: string;
  readonly spec: ClusterSpec;
  /** Multiplies the default timeouts of the wait methods. */
  timeoutScale = 1;
  readonly #clients: EtcdClient[] = [];
  readonly #workloads: Workload[] = [];
  #isShared = false;

  private constructor(cluster: Cluster, home: string, spec: ClusterSpec) {
    this.cluster = cluster;
    this.home = home;
    this.spec = spec;
  }

  /**
   * Reuses the previous test's shared cluster after healing and emptying it, or boots a new one. A
   * cluster is reused only if its spec matches and it still has the nodes and the code that it was
   * booted with, so tests that share should not change those.
   */
  static async acquire(options: FixtureOptions = {}): Promise<ClusterFixture> {
    const previous = idleFixture;
    idleFixture = undefined;
    if (previous !== undefined) {
      const hasSameSpec = isDeepStrictEqual(previous.spec, buildSpec(options, previous.spec.name));
      if (hasSameSpec && (await previous.#tryReset())) return previous;
      await previous.destroy();
    }
    const fixture = await ClusterFixture.boot(options);
    fixture.#isShared = true;
    return fixture;
  }

  /** Boots a cluster that is not shared. If `signal` aborts, cleans up and then rejects. */
  static async boot(options: FixtureOptions, signal?: AbortSignal): Promise<ClusterFixture> {
    await (staleHomeCleanup ??= removeStaleHomes());
    const home = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
    bootCount += 1;
    const spec = buildSpec(options, `e2e-${process.pid}-${bootCount}`);
    try {
      const { env: environment } = process;
      const upOptions = { home, spec, environment, ...(signal === undefined ? {} : { signal }) };
      return new ClusterFixture(await Cluster.up(upOptions), home, spec);
    } catch (error) {
      rmSync(home, { recursive: true, force: true });
      throw error;
    }
  }

  /** Creates a client whose endpoints are the given nodes (default: all nodes). */
  async createClient(nodes?: readonly string[], timeoutMs = 10_000): Promise<EtcdClient> {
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
   * Starts a workload. With `through`, each listed node gets one client that uses only that node.
   * Otherwise, every client knows all central nodes.
   */
  async startWorkload(
    through?: readonly string[],
    options: WorkloadOptions = {},
  ): Promise<Workload> {
    const clients = through?.length ?? unpinnedClientCount;
    const workload = this.cluster.workload({
      timeoutMs: 10_000,
      clients,
      rate: clients * (through === undefined ? unpinnedClientRate : pinnedClientRate),
      ...(through === undefined ? {} : { through }),
      ...options,
    });
    this.#workloads.push(workload);
    await workload.start();
    return workload;
  }

  /** Runs a command on a node, and returns its exit code and output. */
  async exec(
    name: string,
    args: readonly string[],
  ): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }> {
    const node = await this.cluster.resolve(name);
    const [stdout, stderr] = [new TextCollector(), new TextCollector()];
    const access = this.cluster.access(node, process.env);
    const code = await access.run(args, { stdin: undefined, stdout, stderr });
    return { code, stdout: stdout.text, stderr: stderr.text };
  }

  /** Sends SIGKILL to a node's etcd process, and leaves the rest of the node running. */
  async killMember(name: string): Promise<void> {
    const { pid } = await this.cluster.resolve(name);
    if (pid !== null) process.kill(pid, 'SIGKILL');
    else await this.exec(name, ['systemctl', 'kill', '-s', 'SIGKILL', 'etcd2.service']);
  }

  /** Returns the last lines of a node's etcd log. */
  async readLog(name: string, lines = 200): Promise<string> {
    const access = this.cluster.access(await this.cluster.resolve(name), process.env);
    return (await access.lastLines('etcd2.service', lines)).join('\n');
  }

  async waitForLeader(
    options: { readonly not?: string; readonly withinMs?: number } = {},
  ): Promise<NodeStatus> {
    const { not, withinMs: within = 15_000 * this.timeoutScale } = options;
    return this.cluster.waitFor.leader({ within, ...(not === undefined ? {} : { not }) });
  }

  waitUntil<T>(
    check: (status: ClusterStatus) => T | undefined,
    description: string,
    within = 15_000 * this.timeoutScale,
  ): Promise<T> {
    return this.cluster.waitFor.until(description, check, { within });
  }

  waitForHealthy(within = 20_000 * this.timeoutScale): Promise<ClusterStatus> {
    return this.cluster.waitFor.healthy({ within });
  }

  /** Waits until every running central node has `value` at the v2 key `key`. */
  async waitForReplication(key: string, value: string): Promise<void> {
    const { nodes } = await this.cluster.status();
    for (const node of nodes.filter(
      (candidate) => candidate.role === 'central' && candidate.state === 'running',
    )) {
      const client = this.#connect([node]);
      await poll(
        async () => {
          const response = await client.keys.get(key).catch(() => undefined);
          return response?.node.value === value ? true : undefined;
        },
        {
          clock: systemClock,
          what: `${key} on ${node.name}`,
          timeoutMs: 10_000 * this.timeoutScale,
        },
      );
    }
  }

  /**
   * Stops the workload and asserts that its history is linearizable. The history ends with reads of
   * the written keys, so a lost write fails the check.
   */
  async expectNoDataLoss(workload: Workload): Promise<OperationCounts> {
    const verdict = checkHistory(await workload.stop(20_000));
    assert.equal(verdict.kind, 'linearizable', JSON.stringify(verdict));
    assert.ok(workload.counts.acknowledged > 0, 'nothing was acknowledged');
    return workload.counts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workloads.splice(0).map((workload) => workload.halt()));
    for (const client of this.#clients.splice(0)) client.close();
    if (this.#isShared) releaseShared(this);
    else await this.destroy();
  }

  async destroy(): Promise<void> {
    await this.cluster.down();
    rmSync(this.home, { recursive: true, force: true });
  }

  /**
   * Resets the cluster for the next test. Returns false if the previous test changed something that
   * a reset does not restore.
   */
  async #tryReset(): Promise<boolean> {
    try {
      const expectedNames = [
        ...Array.from({ length: this.spec.central }, (_, i) => `n${i + 1}`),
        ...Array.from({ length: this.spec.workers }, (_, i) => `w${i + 1}`),
      ];
      const plannedNames = this.cluster.plan.nodes.map(({ name }) => name);
      if (plannedNames.sort().join() !== expectedNames.join()) return false;
      const { nodes } = await this.cluster.reset();
      return nodes.every(({ dev }) => Object.keys(dev).length === 0);
    } catch {
      return false;
    }
  }
}

/** Removes the clusters and CORRAL_HOME directories of test processes that were killed. */
async function removeStaleHomes(): Promise<void> {
  for (const name of readdirSync(tmpdir())) {
    const [, ownerPid] = homePattern.exec(name) ?? [];
    if (ownerPid === undefined || existsSync(`/proc/${ownerPid}`)) continue;
    const home = join(tmpdir(), name);
    // A leftover mount makes removing the cluster fail, but its processes are stopped anyway.
    await removeAbandonedClusters(home).catch(() => undefined);
    await removeTempDir(home);
  }
}

function releaseShared(fixture: ClusterFixture): void {
  idleFixture = fixture;
}

/** Destroys the cluster that the tests of the current file shared. */
export async function destroySharedCluster(): Promise<void> {
  const fixture = idleFixture;
  idleFixture = undefined;
  await fixture?.destroy();
}

type FixtureOptions = Partial<Omit<ClusterSpec, 'name'>>;

/**
 * The options for most scenarios. They match the default cluster, except that a crashed member
 * restarts after 5 seconds instead of CoreOS's 10.
 */
export function fastRestartOptions(runtime: RuntimeKind): FixtureOptions {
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

/**
 * Fills in the defaults. Quick failover is the default, so that tests wait for a normal election
 * only if they ask for it.
 */
function buildSpec(options: FixtureOptions, name: string): ClusterSpec {
  const defaults = { runtime: 'process', central: 3, workers: 2, cloudConfigs: {} } as const;
  const failover = options.store === 'etcd' ? undefined : 'quick';
  return { ...defaults, failover, ignoreUnknown: false, ...options, name };
}

class TextCollector extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

async function detectRuntimes(): Promise<readonly RuntimeKind[]> {
  const { runtime, why: reason } = await chooseRuntime(process.env);
  if (runtime === 'docker') return ['process', 'docker'];
  reportNotTested(`containers are not tested here: ${reason}`);
  return ['process'];
}

/** Returns the names of the central nodes, with the leader first. */
export function centralNodeNames(status: ClusterStatus): string[] {
  const names = status.nodes.filter((node) => node.role === 'central').map((node) => node.name);
  return names.sort((a, b) => Number(b === status.leader) - Number(a === status.leader));
}
