// How nodes find each other through the discovery service. Corral starts real etcd members without it.
import { expect, failoverTest, getClientUrl, test as clusterTest } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { pollNodes, readMemberLog } from '../../support/helpers.js';
import { findOtherStoreSkip } from './support/first-boot.js';
import { runScript } from './support/machines.js';
import { expectRejection, expectValue } from './support/assertions.js';

const test = failoverTest.extend('spec', { store: 'corral', workers: 1 });

/** The original service only accepts 32 hexadecimal digits. */
const publicToken = '3'.repeat(32);
const memberConfig = {
  file: 'member.yaml',
  text: `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/${publicToken}
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
`,
};
const cloudConfigs = { central: memberConfig, worker: memberConfig };

failoverTest
  .extend('spec', { store: 'corral', workers: 2, cloudConfigs })
  .concurrent(
    'a node that finds its token full becomes a proxy, and stays one after a restart',
    async ({ cluster, client }) => {
      await client.via('w2').put('color', 'red');
      await cluster.act('w1', 'restart');
      await cluster.kill('w2');
      await cluster.heal();
      for (const worker of ['w1', 'w2']) {
        await expectValue(client, worker, 'color', 'red');
        const response = await fetch(
          `${await getClientUrl(cluster, worker)}/v2/config/local/proxy`,
        );
        const { endpoints } = (await response.json()) as { readonly endpoints: readonly string[] };
        expect(
          new Set(endpoints.map((url) => new URL(url).hostname)).size,
          `the proxy on ${worker} does not use all three members`,
        ).toBe(3);
      }

      const v2 = await cluster.client({ node: 'n1' });
      const members = await v2.members.list().finally(() => v2.close());
      expect(members, 'n1 does not list exactly the three members of the token').toHaveLength(3);
      const registrations = await listRegistrations(`${await findService(cluster)}/${publicToken}`);
      expect(
        new Set(registrations),
        "the token's registrations differ from the members that n1 lists",
      ).toEqual(
        new Set(members.map(({ id, name, peerUrls }) => `${id} ${name}=${peerUrls.join()}`)),
      );
    },
  );

// This cluster is founded twice, so its terms repeat, which `failoverTest` would report as two leaders.
clusterTest.concurrent(
  'members that are restarted or lose power while they wait for their peers still found the cluster',
  async ({ cluster, seed, skip }) => {
    skip(...findOtherStoreSkip());
    const nodes = ['n1', 'n2', 'n3'];
    const { discovery } = await cluster.status({ units: false });
    const url = `${await findService(cluster)}/${discovery?.token ?? ''}`;
    const registrations = await listRegistrations(url);
    // A boot waits for all members, so return to the state before it: no data, and an unused token.
    await Promise.all(nodes.map((node) => stopAndDeleteData(cluster, node)));
    for (const registration of registrations)
      await fetch(`${url}/${registration.split(' ')[0] ?? ''}`, { method: 'DELETE' });

    await Promise.all(['n1', 'n2'].map((node) => restartAndWaitForThird(cluster, node)));
    await restartAndWaitForThird(cluster, 'n1');
    await cluster.powerLoss('n2', { seed });
    // The watch of n1 breaks off, so it must list the members again.
    const outage = await cluster.inject({ kind: 'discovery' });
    await cluster.heal({ id: outage?.id });
    await runScript(cluster, 'n3', 'systemctl start --no-block etcd2');
    await cluster.waitFor.leader({ within: '60s' });
    await using v2 = await cluster.client({ node: 'n1' });
    await v2.keys.set('/color', 'red');

    // The token is full by now, but one of its slots belongs to n2.
    await cluster.heal();
    await cluster.waitFor.roles({ within: '30s' });
    for (const node of nodes) {
      await using member = await cluster.client({ node });
      expect(
        (await member.keys.get('/color', { quorum: true })).node.value,
        `${node} lacks an acknowledged write`,
      ).toBe('red');
    }
    expect(
      new Set(await listRegistrations(url)),
      'n1, n2 and n3 did not register as the same members again',
    ).toEqual(new Set(registrations));
  },
);

for (const failover of ['etcd', 'quick'] as const) {
  test
    .extend('spec', { store: 'corral', workers: 1, ...(failover === 'quick' && { failover }) })
    .concurrent(
      `members and proxies restart without the discovery service, with ${failover} failover`,
      async ({ cluster, client, startWorkload }) => {
        const listMemberIds = async (): Promise<unknown> =>
          (await cluster.waitFor.healthy({ within: '60s' })).nodes.map(({ name, memberId }) => [
            name,
            memberId,
          ]);
        const memberIds = await listMemberIds();
        await client.via('w1').put('color', 'red');
        const service = await findService(cluster);
        await cluster.inject({ kind: 'discovery' });
        await expectRejection(
          fetch(`${service}/health`, { signal: AbortSignal.timeout(2_000) }),
          /fetch failed|timeout/,
          'the discovery service responds during its outage',
        );

        const [api] = client.histories.keys();
        const workload = await startWorkload({ api, through: ['n1', 'n2', 'n3', 'w1'], rate: 60 });
        await workload.progress(20, 30_000);
        await cluster.kill('all');
        await workload.halt();
        await cluster.heal({ node: 'all' });
        await expectValue(client, 'w1', 'color', 'red');
        expect(
          await listMemberIds(),
          'n1, n2, n3 or w1 changed its identity at a restart without discovery',
        ).toEqual(memberIds);
      },
    );
}

test.concurrent('tokens and registrations survive a restart of the discovery service', async ({
  cluster,
  client,
}) => {
  const token = await createToken(cluster, 5);
  await register(`${await findService(cluster)}/${token}`, 'a1', 'first');
  await client.via('n1').put('color', 'red');

  await cluster.inject({ kind: 'discovery' });
  await cluster.heal();

  const url = `${await findService(cluster)}/${token}`;
  expect(await readSize(url), "the discovery service lost a token's size at its restart").toBe('5');
  expect(
    (await register(url, 'a2', 'second')).status,
    'the discovery service rejects a registration after its restart',
  ).toBe(201);
  expect(
    await listRegistrations(url),
    'the discovery service lost a registration at its restart',
  ).toEqual([`a1 first=${peerUrl}`, `a2 second=${peerUrl}`]);
  // A new worker finds the members under the cluster's own token.
  const worker = await cluster.addNode('worker');
  await expectValue(client, worker, 'color', 'red');
});

test
  .extend('extras', { 'discovery-service': 'validating registrations' })
  .concurrent(
    'the discovery service rejects a registration that is unconditional, invalid, or for an unknown token',
    async ({ cluster }) => {
      const service = await findService(cluster);
      const url = `${service}/${await createToken(cluster, 1)}`;
      await register(url, 'b2', 'first');
      expect(
        (await register(url, 'b2', 'unconditional', '')).status,
        'the discovery service let a registration be overwritten',
      ).toBe(412);
      expect(
        (await register(url, 'c3', 'not,valid')).status,
        'the discovery service did not reject an invalid registration',
      ).toBe(400);
      expect(
        (await register(`${service}/${'0'.repeat(32)}`, 'a1', 'lost')).status,
        'the discovery service did not reject an unknown token',
      ).toBe(404);
      expect(await listRegistrations(url), 'a rejected registration took effect').toEqual([
        `b2 first=${peerUrl}`,
      ]);
    },
  );

test.concurrent('each token has its own size and registrations, which no request overwrites', async ({
  cluster,
}) => {
  const service = await findService(cluster);
  const url = `${service}/${await createToken(cluster, 1)}`;
  const otherUrl = `${service}/${await createToken(cluster)}`;
  expect(
    (await register(url, 'b2', 'first')).status,
    'the discovery service rejected a first registration',
  ).toBe(201);

  expect(
    (await register(url, 'b2', 'duplicate')).status,
    'the discovery service did not reject a duplicate registration',
  ).toBe(412);
  expect(
    (await register(url, '_config/size', '7', '')).ok,
    "the discovery service let a token's size be overwritten",
  ).toBe(false);
  expect(
    (await fetch(`${url}/_config`, { method: 'DELETE' })).ok,
    "the discovery service let a token's settings be deleted",
  ).toBe(false);
  expect(
    [await readSize(url), await readSize(otherUrl)],
    "the discovery service changed a token's size",
  ).toEqual(['1', '3']);
  expect(
    await listRegistrations(otherUrl),
    'the discovery service lists a registration under another token',
  ).toEqual([]);

  // A late etcd registers, sees that it is not among the first, and withdraws.
  expect(
    (await register(url, 'a1', 'late')).status,
    'the discovery service rejected a late registration',
  ).toBe(201);
  expect(
    await listRegistrations(url),
    'the discovery service lost or reordered registrations',
  ).toEqual([`b2 first=${peerUrl}`, `a1 late=${peerUrl}`]);
  expect(
    (await fetch(`${url}/a1`, { method: 'DELETE' })).status,
    'the discovery service rejected a withdrawal',
  ).toBe(200);
  expect(
    await listRegistrations(url),
    'the discovery service did not remove exactly the withdrawn registration',
  ).toEqual([`b2 first=${peerUrl}`]);
});

test.concurrent('a waiting member learns of each registration, even one from before its watch', async ({
  cluster,
}) => {
  const url = `${await findService(cluster)}/${await createToken(cluster)}`;
  const watchAfter = async (index: number): Promise<RegistryNode> => {
    const query = `wait=true&recursive=true&waitIndex=${index + 1}`;
    return readNode(await fetch(`${url}?${query}`, { signal: AbortSignal.timeout(15_000) }));
  };
  const listing = await fetch(url);
  await register(url, 'a1', 'first');

  const first = await watchAfter(Number(listing.headers.get('X-Etcd-Index')));
  expect(first.value, 'a discovery watch missed a registration from before its start').toBe(
    `first=${peerUrl}`,
  );
  const [second] = await Promise.all([
    watchAfter(first.createdIndex),
    register(url, 'a2', 'second'),
  ]);
  expect(second.value, 'a discovery watch missed a new registration').toBe(`second=${peerUrl}`);
});

type RegistryNode = {
  readonly key: string;
  readonly value?: string;
  readonly createdIndex: number;
  readonly nodes?: readonly RegistryNode[];
};

/** No node uses the tokens with this URL, so nothing connects to it. */
const peerUrl = 'http://127.0.0.1:2380';

async function findService(cluster: Cluster): Promise<string> {
  const { discovery } = await cluster.status({ units: false });
  return new URL(discovery?.url ?? '').origin;
}

async function stopAndDeleteData(cluster: Cluster, node: string): Promise<void> {
  // On a process node, commands start in the node's root, and a relative path needs no namespaces.
  const dataDir = `${cluster.plan.runtime === 'docker' ? '/' : ''}var/lib/etcd2`;
  await runScript(cluster, node, `systemctl stop etcd2 && rm -r ${dataDir}/*`);
}

/** Resolves when the new process has found two registrations, and waits for the third. */
async function restartAndWaitForThird(cluster: Cluster, node: string): Promise<void> {
  const countReports = async (): Promise<number> => {
    const log = await readMemberLog(cluster, node, 1_000);
    expect(
      log.includes('previously registered'),
      `${node} took its own registration for another member's after a restart`,
    ).toBe(false);
    return log.split('found 2 peer(s), waiting').length;
  };
  const before = await countReports();
  await runScript(cluster, node, 'systemctl restart --no-block etcd2');
  await pollNodes(
    `${node} to wait for its peers`,
    async () => (await countReports()) > before || undefined,
  );
}

async function createToken(cluster: Cluster, size?: number): Promise<string> {
  const query = size === undefined ? '' : `?size=${size}`;
  const response = await fetch(`${await findService(cluster)}/new${query}`);
  return new URL(await response.text()).pathname.slice(1);
}

function register(
  tokenUrl: string,
  id: string,
  name: string,
  query = '?prevExist=false',
): Promise<Response> {
  const body = new URLSearchParams({ value: `${name}=${peerUrl}` });
  return fetch(`${tokenUrl}/${id}${query}`, { method: 'PUT', body });
}

async function readSize(tokenUrl: string): Promise<string | undefined> {
  return (await readNode(await fetch(`${tokenUrl}/_config/size`))).value;
}

/** Returns `ID NAME=URL` for each registration, oldest first. */
async function listRegistrations(tokenUrl: string): Promise<readonly string[]> {
  const { nodes = [] } = await readNode(await fetch(tokenUrl));
  return nodes
    .toSorted((a, b) => a.createdIndex - b.createdIndex)
    .map(({ key, value = '' }) => `${key.slice(key.lastIndexOf('/') + 1)} ${value}`);
}

async function readNode(response: Response): Promise<RegistryNode> {
  const body = await response.text();
  expect(response.status, `the discovery service failed ${response.url} with ${body.trim()}`).toBe(
    200,
  );
  return (JSON.parse(body) as { readonly node: RegistryNode }).node;
}
