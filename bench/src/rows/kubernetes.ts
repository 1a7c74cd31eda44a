// Objects through the API server of Kubernetes: on a cluster as `corral up` boots it, by the nodes' own addresses and
// through their doors, and on three members of etcd. Each has a store and an API server of its own.
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { ControlPlane, findPrograms } from '@corral/kubernetes';
import type { KubernetesApi } from '@corral/kubernetes';
import type { Context, Figure, Row } from '../row.js';
import { Trio, environment } from '../trio.js';

const objects = 2_000;
const writers = 16;
/** The first ones do not count: a program in JavaScript learns what it is used for. */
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
    say('left out: there is no kube-apiserver in KUBEBUILDER_ASSETS or on PATH');
    return [];
  }
  const planeOn = (name: string, etcdServers: readonly string[]): Promise<ControlPlane> =>
    ControlPlane.start({ programs, etcdServers, folder: join(folder, `api-${name}`) });
  await using first = await boot(folder, 'own');
  const { nodes } = await first.status();
  await using own = await planeOn(
    'own',
    nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1)),
  );
  await using second = await boot(folder, 'doors');
  await using doors = await planeOn('doors', await second.endpoints());
  await using trio = await Trio.start({ side: sides[1], folder, api: 'v3' });
  await using theirs = await planeOn(
    'theirs',
    trio.members.map(({ client }) => client),
  );

  const rates = new Map([own, doors, theirs].map((plane) => [plane, [] as number[]]));
  for (let round = -warmUpRounds; round < rounds; round += 1) {
    const turns = round % 2 === 0 ? [...rates] : [...rates].reverse();
    for (const [{ api }, measured] of turns) {
      const rate = await createAll(api, Math.ceil(objects * scale));
      if (round >= 0) measured.push(rate);
    }
    if (round >= 0) say(`round ${round + 1} of ${rounds}`);
  }
  const [ofOwn = [], ofDoors = [], ofTheirs = []] = rates.values();
  const costs = ofDoors.map((rate, i) => 100 * (1 - rate / (ofOwn[i] ?? Number.NaN)));
  return [
    {
      what: "by the nodes' own addresses",
      unit: '/s',
      values: [ofOwn, ofTheirs],
      goal: { ratioLeast: 1.3 },
    },
    { what: 'through the doors', unit: '/s', values: [ofDoors, ofTheirs] },
    { what: 'doors cost', unit: '%', values: [costs, []], goal: { most: 5 } },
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

/** Objects a second. */
async function createAll(api: KubernetesApi, count: number): Promise<number> {
  const data = { value: 'v'.repeat(1_024) };
  let left = count;
  const write = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      const metadata = { name: `bench-${crypto.randomUUID()}` };
      await api.askForText('POST', '/api/v1/namespaces/default/configmaps', { metadata, data });
    }
  };
  const begun = performance.now();
  await Promise.all(Array.from({ length: writers }, write));
  return (1000 * count) / (performance.now() - begun);
}
