// Benchmarks creating objects through a Kubernetes API server. It compares three backends, each
// with its own API server: a `corral up` cluster reached directly, one reached through its client
// proxies, and three etcd members.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { ControlPlane, findPrograms } from '@corral/kubernetes';
import type { KubernetesApi } from '@corral/kubernetes';
import { sum } from '../numbers.js';
import { figure } from '../row.js';
import type { Context, Figure, Row } from '../row.js';
import { Trio, cpuMsOf, environment } from '../trio.js';

/** `rate` is in objects per second, and CPU times are in µs per object. */
type Turn = { readonly rate: number; readonly cpu: Readonly<Record<Program, number>> };
type Pids = readonly (number | undefined)[];
type Target = {
  readonly api: KubernetesApi;
  readonly pids: Readonly<Record<Program, Pids>>;
  readonly turns: Turn[];
};
type Program = 'apiServer' | 'members' | 'keeper';

const objects = 2_000;
const writers = 16;
/** These rounds are not measured, because the JIT needs them to optimize the JavaScript servers. */
const warmUpRounds = 2;

export const kubernetesRows: readonly Row[] = [
  {
    id: 'kubernetes',
    what: `2,000 objects through the API server of Kubernetes, ${writers} writers`,
    api: 'v3',
    long: true,
    play,
  },
];

async function play({ sides, folder, rounds, scale, say }: Context): Promise<readonly Figure[]> {
  const programs = findApiServer();
  if (programs === undefined) {
    say('skipped: no kube-apiserver in KUBEBUILDER_ASSETS or on PATH');
    return [];
  }
  const planeOn = (name: string, etcdServers: readonly string[]): Promise<ControlPlane> =>
    ControlPlane.start({ programs, etcdServers, folder: join(folder, `api-${name}`) });
  const targetOf = (
    name: string,
    { api }: ControlPlane,
    members: Pids,
    cluster?: Cluster,
  ): Target => {
    const apiServer = pidsWith(join(folder, `api-${name}`));
    const keeper = cluster === undefined ? [] : pidsWith(`${cluster.folder}\0`);
    return { api, pids: { apiServer, members, keeper }, turns: [] };
  };
  await using first = await boot(folder, 'own');
  await using second = await boot(folder, 'doors');
  await using trio = await Trio.start({ side: sides[1], folder, api: 'v3' });
  const [{ nodes }, { nodes: behindDoors }] = [await first.status(), await second.status()];
  await using own = await planeOn(
    'own',
    nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1)),
  );
  await using doors = await planeOn('doors', await second.endpoints());
  await using theirs = await planeOn(
    'theirs',
    trio.members.map(({ client }) => client),
  );
  const targets = [
    targetOf(
      'own',
      own,
      nodes.map(({ pid }) => pid ?? undefined),
      first,
    ),
    targetOf(
      'doors',
      doors,
      behindDoors.map(({ pid }) => pid ?? undefined),
      second,
    ),
    targetOf(
      'theirs',
      theirs,
      trio.members.map(({ child }) => child?.pid),
    ),
  ];

  for (let round = -warmUpRounds; round < rounds; round += 1) {
    for (const target of round % 2 === 0 ? targets : targets.toReversed()) {
      const turn = await createAll(target, Math.ceil(objects * scale));
      if (round >= 0) target.turns.push(turn);
    }
    if (round >= 0) say(`round ${round + 1} of ${rounds}`);
  }
  const [ofOwn = [], ofDoors = [], ofTheirs = []] = targets.map(({ turns }) => turns);
  const costs = ofDoors.map(({ rate }, i) => 100 * (1 - rate / (ofOwn[i]?.rate ?? Number.NaN)));
  // The rates vary by more than the proxies cost. The daemon's share of the total CPU time is more
  // stable.
  const cpuCosts = ofDoors.map(({ cpu }, i) => {
    const ofDoorsAlone = cpu.keeper - (ofOwn[i]?.cpu.keeper ?? Number.NaN);
    return (100 * ofDoorsAlone) / (cpu.apiServer + cpu.members + cpu.keeper);
  });
  const rateOf = ({ rate }: Turn): number => rate;
  const unit = 'µs/object';
  return [
    figure([ofOwn, ofTheirs], 'direct to the nodes', '/s', rateOf, { ratioLeast: 1.3 }),
    figure([ofDoors, ofTheirs], 'through the client proxies', '/s', rateOf),
    { what: 'throughput lost to the proxies', unit: '%', values: [costs, []], goal: { most: 5 } },
    {
      what: "proxies' share of all CPU time",
      unit: '%',
      values: [cpuCosts, []],
      goal: { most: 5 },
    },
    figure([ofOwn, ofTheirs], 'CPU of the API server', unit, ({ cpu }) => cpu.apiServer),
    figure([ofOwn, ofTheirs], 'CPU of the members', unit, ({ cpu }) => cpu.members),
    figure([ofOwn, []], 'CPU of the cluster daemon', unit, ({ cpu }) => cpu.keeper),
    figure([ofDoors, []], 'CPU of the cluster daemon, with proxies', unit, ({ cpu }) => cpu.keeper),
  ];
}

function findApiServer(): ReturnType<typeof findPrograms> | undefined {
  try {
    return findPrograms(environment, { hasControllers: false });
  } catch {
    return undefined;
  }
}

function boot(home: string, name: string): Promise<Cluster> {
  const nodes = { central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  return Cluster.up({ home, spec: { name, runtime: 'process', ...nodes }, environment });
}

async function createAll({ api, pids }: Target, count: number): Promise<Turn> {
  const data = { value: 'v'.repeat(1_024) };
  let left = count;
  const write = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      const metadata = { name: `bench-${crypto.randomUUID()}` };
      await api.askForText('POST', '/api/v1/namespaces/default/configmaps', { metadata, data });
    }
  };
  const cpuMs = (): Turn['cpu'] => ({
    apiServer: sum(pids.apiServer, cpuMsOf),
    members: sum(pids.members, cpuMsOf),
    keeper: sum(pids.keeper, cpuMsOf),
  });
  const before = cpuMs();
  const begun = performance.now();
  await Promise.all(Array.from({ length: writers }, write));
  const rate = (1000 * count) / (performance.now() - begun);
  const after = cpuMs();
  const of = (program: Program): number => (1000 * (after[program] - before[program])) / count;
  return {
    rate,
    cpu: { apiServer: of('apiServer'), members: of('members'), keeper: of('keeper') },
  };
}

/** Returns the pids of the processes whose command line contains `text`. */
function pidsWith(text: string): number[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(text) ? [Number(pid)] : [];
    } catch {
      // The entry is not a process, or the process has exited.
      return [];
    }
  });
}
