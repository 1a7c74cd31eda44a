// Benchmarks creating objects through a Kubernetes API server. Compares three backends, each with
// its own API server:
// - a `corral up` cluster, reached at its nodes' addresses
// - a `corral up` cluster, reached through its client proxies
// - three etcd members
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { ControlPlane, findBinaries } from '@corral/kubernetes';
import type { KubernetesApi } from '@corral/kubernetes';
import { sum } from '../harness/statistics.js';
import { toMetric } from '../harness/benchmark.js';
import type { BenchContext, Metric, Benchmark } from '../harness/benchmark.js';
import { BenchCluster, readCpuMs, environment } from '../harness/bench-cluster.js';

/** `rate` is in objects per second, and CPU times are in µs per object. */
type RoundResult = { readonly rate: number; readonly cpu: Readonly<Record<ProcessKind, number>> };
type Pids = readonly (number | undefined)[];
type Target = {
  readonly api: KubernetesApi;
  readonly pids: Readonly<Record<ProcessKind, Pids>>;
  readonly results: RoundResult[];
};
type ProcessKind = 'apiServer' | 'members' | 'daemon';

const objectCount = 2_000;
const writerCount = 16;
/** Unmeasured rounds at the start, which give the JIT time to optimize Corral's servers. */
const warmUpRounds = 2;

export const kubernetesBenchmarks: readonly Benchmark[] = [
  {
    id: 'kubernetes',
    description: `2,000 objects through the API server of Kubernetes, ${writerCount} writers`,
    api: 'v3',
    isLong: true,
    run: runKubernetesBenchmark,
  },
];

async function runKubernetesBenchmark({
  sides,
  dir,
  rounds,
  scale,
  log,
}: BenchContext): Promise<readonly Metric[]> {
  // The other side would be bare members, whose traffic no daemon relays, so equal code would look slower.
  if (sides[1].tree !== undefined) {
    log('skipped: to compare two versions, run this row in each clone without --against');
    return [];
  }
  const programs = findKubernetesPrograms();
  if (programs === undefined) {
    log('skipped: no kube-apiserver in KUBEBUILDER_ASSETS or on PATH');
    return [];
  }
  const startControlPlane = (name: string, etcdServers: readonly string[]): Promise<ControlPlane> =>
    ControlPlane.start({ programs, etcdServers, folder: join(dir, `api-${name}`) });
  const createTarget = (
    name: string,
    { api }: ControlPlane,
    members: Pids,
    cluster?: Cluster,
  ): Target => {
    const apiServer = findPids(join(dir, `api-${name}`));
    const daemon = cluster === undefined ? [] : findPids(`${cluster.folder}\0`);
    return { api, pids: { apiServer, members, daemon }, results: [] };
  };
  await using directCluster = await boot(dir, 'direct');
  await using proxiedCluster = await boot(dir, 'proxied');
  await using etcdCluster = await BenchCluster.start({ side: sides[1], dir, api: 'v3' });
  const [{ nodes }, { nodes: proxiedNodes }] = [
    await directCluster.status(),
    await proxiedCluster.status(),
  ];
  await using directPlane = await startControlPlane(
    'direct',
    nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1)),
  );
  await using proxiedPlane = await startControlPlane('proxied', await proxiedCluster.endpoints());
  await using etcdPlane = await startControlPlane(
    'reference',
    etcdCluster.members.map(({ clientUrl }) => clientUrl),
  );
  const targets = [
    createTarget(
      'direct',
      directPlane,
      nodes.map(({ pid }) => pid ?? undefined),
      directCluster,
    ),
    createTarget(
      'proxied',
      proxiedPlane,
      proxiedNodes.map(({ pid }) => pid ?? undefined),
      proxiedCluster,
    ),
    createTarget(
      'reference',
      etcdPlane,
      etcdCluster.members.map(({ child }) => child?.pid),
    ),
  ];

  for (let round = -warmUpRounds; round < rounds; round += 1) {
    for (const target of round % 2 === 0 ? targets : targets.toReversed()) {
      const result = await createObjects(target, Math.ceil(objectCount * scale));
      if (round >= 0) target.results.push(result);
    }
    if (round >= 0) log(`round ${round + 1} of ${rounds}`);
  }
  const [direct = [], proxied = [], etcd = []] = targets.map(({ results }) => results);
  const throughputLosses = proxied.map(
    ({ rate }, i) => 100 * (1 - rate / (direct[i]?.rate ?? Number.NaN)),
  );
  // Throughput is too noisy to show the cost of the client proxies, so also report their share of
  // the total CPU time. They run in the daemon.
  const cpuShares = proxied.map(({ cpu }, i) => {
    const proxyCpu = cpu.daemon - (direct[i]?.cpu.daemon ?? Number.NaN);
    return (100 * proxyCpu) / (cpu.apiServer + cpu.members + cpu.daemon);
  });
  const rateOf = ({ rate }: RoundResult): number => rate;
  const unit = 'µs/object';
  return [
    toMetric([direct, etcd], 'direct to the nodes', '/s', rateOf, { ratioLeast: 1.3 }),
    toMetric([proxied, etcd], 'through the client proxies', '/s', rateOf),
    {
      what: 'throughput lost to the proxies',
      unit: '%',
      values: [throughputLosses, []],
      goal: { most: 5 },
    },
    {
      what: "proxies' share of all CPU time",
      unit: '%',
      values: [cpuShares, []],
      goal: { most: 5 },
    },
    toMetric([direct, etcd], 'CPU of the API server', unit, ({ cpu }) => cpu.apiServer),
    toMetric([direct, etcd], 'CPU of the members', unit, ({ cpu }) => cpu.members),
    toMetric([direct, []], 'CPU of the cluster daemon', unit, ({ cpu }) => cpu.daemon),
    toMetric(
      [proxied, []],
      'CPU of the cluster daemon, with proxies',
      unit,
      ({ cpu }) => cpu.daemon,
    ),
  ];
}

function findKubernetesPrograms(): ReturnType<typeof findBinaries> | undefined {
  try {
    return findBinaries(environment, { hasControllers: false });
  } catch {
    return undefined;
  }
}

function boot(home: string, name: string): Promise<Cluster> {
  const nodes = { central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  return Cluster.up({ home, spec: { name, runtime: 'process', ...nodes }, environment });
}

async function createObjects({ api, pids }: Target, count: number): Promise<RoundResult> {
  const data = { value: 'v'.repeat(1_024) };
  let remaining = count;
  const write = async (): Promise<void> => {
    while (remaining > 0) {
      remaining -= 1;
      const metadata = { name: `bench-${crypto.randomUUID()}` };
      await api.askForText('POST', '/api/v1/namespaces/default/configmaps', { metadata, data });
    }
  };
  const cpuMs = (): RoundResult['cpu'] => ({
    apiServer: sum(pids.apiServer, readCpuMs),
    members: sum(pids.members, readCpuMs),
    daemon: sum(pids.daemon, readCpuMs),
  });
  const cpuBefore = cpuMs();
  const startMs = performance.now();
  await Promise.all(Array.from({ length: writerCount }, write));
  const rate = (1000 * count) / (performance.now() - startMs);
  const cpuAfter = cpuMs();
  const cpuPerObject = (kind: ProcessKind): number =>
    (1000 * (cpuAfter[kind] - cpuBefore[kind])) / count;
  return {
    rate,
    cpu: {
      apiServer: cpuPerObject('apiServer'),
      members: cpuPerObject('members'),
      daemon: cpuPerObject('daemon'),
    },
  };
}

function findPids(text: string): number[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(text) ? [Number(pid)] : [];
    } catch {
      // The entry is not a process, or the process has exited.
      return [];
    }
  });
}
