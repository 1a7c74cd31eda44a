// Tests how `corral try` reuses envtest's API servers across test runs, and how it records the
// object changes of each run.
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, findInstallation } from '@corral/cluster';
import { Testbed } from '@corral/kubernetes';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FakeEnvtest, crdsPath, waitUntil } from '../../../tools/kubernetes/fake-envtest.js';
import type { Flags } from '../../../tools/kubernetes/fake-envtest.js';
import {
  startConversionWebhook,
  makeCrd,
  startDenyingWebhook,
} from '../../../tools/kubernetes/extensions.js';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';

const binaries = findKubernetesOrReport({ hasControllers: false });
const configMaps = '/api/v1/namespaces/default/configmaps';
const services = '/api/v1/namespaces/default/services';
const cakes = '/apis/shop.test/v1/cakes';
const objectNamed = (name: string, fields = {}): object => ({ metadata: { name }, ...fields });

let tempDir: string;
let cluster: Cluster;
let testbed: Testbed;

describe.runIf(binaries !== undefined)('API server reuse in `corral try`', () => {
  beforeAll(async () => {
    tempDir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
    const spec = {
      name: `reuse-${process.pid}`,
      runtime: 'process',
      central: 1,
      workers: 0,
    } as const;
    cluster = await Cluster.up({
      home: join(tempDir, 'home'),
      spec: { ...spec, cloudConfigs: {}, ignoreUnknown: false },
    });
    const members = await cluster.endpoints();
    testbed = await Testbed.start({
      programs: binaries!,
      files: findInstallation(),
      etcdServers: members,
      members,
      folder: join(tempDir, 'kubernetes'),
      isForSearch: true,
    });
  }, 120_000);

  afterAll(async () => {
    await testbed[Symbol.asyncDispose]();
    const leakedServers = listApiServerPids();
    await cluster.down();
    rmSync(tempDir, { recursive: true, force: true });
    expect(leakedServers).toEqual([]);
  });

  it('cleans up after a killed run and reuses its API server', async () => {
    const service = objectNamed('web', {
      spec: { type: 'NodePort', clusterIP: '10.0.0.77', ports: [{ port: 80, nodePort: 30_077 }] },
    });
    const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
    const role = '/apis/rbac.authorization.k8s.io/v1/clusterroles/cluster-admin';
    const serverIds: string[] = [];
    const statuses: number[][] = [];
    const testBody = async (): Promise<void> => {
      const env = await startEnvironment();
      serverIds.push(await fetchServerId(env));
      const responses = [
        await env.request('POST', configMaps, {
          metadata: { name: 'a', finalizers: ['shop.test/hold'] },
        }),
        await env.request('POST', services, service),
        await env.request('POST', leases, objectNamed('node-1')),
        await env.request('DELETE', role),
        await env.request('POST', '/api/v1/namespaces', objectNamed('shop')),
        await env.request('POST', '/api/v1/namespaces/shop/configmaps', objectNamed('a')),
        await env.request('DELETE', '/api/v1/namespaces/shop'),
      ];
      statuses.push(responses.map(({ status }) => status));
      await env.stop('SIGKILL');
    };

    const runs = [await recordRun(testBody), await recordRun(() => testBody().then(testBody))];

    expect(statuses).toEqual(Array(3).fill([201, 201, 201, 200, 201, 201, 200]));
    expect(new Set(serverIds).size).toBe(1);
    expect(runs.map(({ hasReusedServer }) => hasReusedServer)).toEqual([true, true]);
    expect(runs[1]?.changeSummaries).toEqual([
      ...runs[0]!.changeSummaries!,
      ...runs[0]!.changeSummaries!,
    ]);
  });

  it('resets users, roles, tokens and webhooks between runs', async () => {
    const testBody = async (): Promise<void> => {
      // The environment is deliberately left running, as it would be after a Go panic.
      const env = await startEnvironment();
      const ann = env.addUser('ann', ['cooks']);
      const accounts = '/api/v1/namespaces/default/serviceaccounts';
      await env.request('POST', accounts, objectNamed('bot'));
      const tokenResponse = await env.request('POST', `${accounts}/bot/token`, { spec: {} });
      const { token } = (JSON.parse(tokenResponse.body) as { status: { token: string } }).status;
      expect((await env.request('GET', configMaps, undefined, ann)).status).toBe(403);
      expect((await env.request('GET', configMaps, undefined, { token })).body).toContain(
        'serviceaccount:default:bot',
      );
      expect((await env.request('POST', configMaps, objectNamed('a'))).status).toBe(201);

      const roleRef = { kind: 'ClusterRole', name: 'cluster-admin' };
      const binding = objectNamed('cooks', {
        roleRef,
        subjects: [{ kind: 'Group', name: 'cooks' }],
      });
      await env.request('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', binding);
      const webhooks = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
      await using webhook = await startDenyingWebhook();
      await env.request('POST', webhooks, webhook.configuration);
      await waitUntil(async () =>
        (
          await env.request('POST', `${configMaps}?dryRun=All`, objectNamed('b'), ann)
        ).body.includes('denied the request'),
      );
    };

    await recordRun(testBody);
    await recordRun(testBody);
  });

  it("reuses envtest's CRDs only between runs in the same directory", async () => {
    const uids: string[] = [];
    const testBody = (cwd: string) => async (): Promise<void> => {
      await using env = await startEnvironment({}, cwd);
      await env.installCrd(makeCrd('Cake'));
      // The API server delays each create request for a newly established CRD. Wait until Corral
      // has backdated the CRD's Established condition, which avoids that delay.
      await waitUntil(async () => {
        const { body } = await env.request('GET', `${crdsPath}/cakes.shop.test`);
        type Condition = { type: string; lastTransitionTime: string };
        const crd = JSON.parse(body) as { metadata: Flags; status: { conditions: Condition[] } };
        const established = crd.status.conditions.find(({ type }) => type === 'Established');
        return established!.lastTransitionTime < crd.metadata['creationTimestamp']!;
      });
      uids.push(parseUid(await env.request('GET', `${crdsPath}/cakes.shop.test`)));
      expect((await env.request('GET', '/apis')).body).not.toContain('later.test');
      expect((await env.request('POST', crdsPath, makeCrd('Pie', 'later.test'))).status).toBe(201);
      await env.waitForDiscovery('pies.later.test');
      const cake = objectNamed('a', { apiVersion: 'shop.test/v1', kind: 'Cake' });
      expect((await env.request('GET', `${cakes}?resourceVersion=0`)).body).not.toContain(
        '"name":"a"',
      );
      expect((await env.request('POST', cakes, cake)).status).toBe(201);
    };
    const otherDir = join(tempDir, 'other');
    mkdirSync(otherDir);

    const runs = [
      await recordRun(testBody(tempDir)),
      await recordRun(testBody(tempDir)),
      await recordRun(testBody(otherDir)),
    ];

    expect(uids[1]).toBe(uids[0]);
    expect(uids[2]).not.toBe(uids[0]);
    expect(runs.map(({ changeSummaries }) => changeSummaries)).toEqual(
      Array(3).fill(['created Cake a']),
    );
  });

  it("points a reused CRD at the current run's conversion webhook", async () => {
    const testBody = (note: string) => async (): Promise<void> => {
      await using env = await startEnvironment();
      await using webhook = await startConversionWebhook('Bun', note);
      await env.installCrd(webhook.crd);
      const bun = objectNamed(note, { apiVersion: 'shop.test/v1', kind: 'Bun' });
      expect((await env.request('POST', '/apis/shop.test/v1/buns', bun)).status).toBe(201);
      let items: unknown[] = [];
      await waitUntil(async () => {
        ({ items } = JSON.parse(
          (await env.request('GET', '/apis/shop.test/v2/buns?resourceVersion=0')).body,
        ) as { items: unknown[] });
        return items.length > 0;
      });
      expect(items).toMatchObject([{ metadata: { name: note }, note }]);
    };

    await recordRun(testBody('first'));
    await recordRun(testBody('second'));
  });

  it('uses separate API servers for concurrent environments and for environments with different flags', async () => {
    const serverIds: string[] = [];
    const testBody = async (): Promise<void> => {
      await using firstEnv = await startEnvironment();
      await using secondEnv = await startEnvironment();
      for (const environment of [firstEnv, secondEnv]) {
        serverIds.push(await fetchServerId(environment));
        expect((await environment.request('POST', configMaps, objectNamed('a'))).status).toBe(201);
      }
    };
    await recordRun(testBody);
    await recordRun(testBody);
    expect(serverIds[0]).not.toBe(serverIds[1]);
    expect(serverIds.slice(2)).toEqual(serverIds.slice(0, 2));

    await recordRun(async () => {
      await using env = await startEnvironment({ 'service-cluster-ip-range': '10.7.0.0/24' });
      expect((await env.request('GET', `${services}/kubernetes`)).body).toContain('10.7.0.1');
    });
    // Two idle API servers are kept for reuse, and KUBECONFIG points to the third.
    await expect.poll(listApiServerPids).toHaveLength(3);
  });

  it('keeps objects across an API server restart, and gives envtest a working etcd', async () => {
    await recordRun(async () => {
      await using env = await startEnvironment();
      await env.request('POST', configMaps, objectNamed('a'));
      await env.restartApiServer();
      expect((await env.request('GET', `${configMaps}/a`)).status).toBe(200);

      const callEtcd = (name: string): Promise<Response> =>
        fetch(`${env.etcdUrl}/v3/kv/${name}`, { method: 'POST', body: '{"key":"YQ=="}' });
      await callEtcd('put');
      expect(await (await callEtcd('range')).json()).toMatchObject({ count: '1' });
    });
  });

  it.each([false, true])(
    'records object changes in order (needsNewServer: %s)',
    async (needsNewServer) => {
      const { objectChanges, changeSummaries, hasReusedServer } = await recordRun(async () => {
        await using env = await startEnvironment();
        await env.installCrd(makeCrd('Cake'));
        await env.request('POST', configMaps, objectNamed('a', { data: { step: '1' } }));
        await env.request('PATCH', `${configMaps}/a`, { data: { step: '2' } });
        await env.request('DELETE', `${configMaps}/a`);
        await env.request(
          'POST',
          services,
          objectNamed('web', { spec: { ports: [{ port: 80 }] } }),
        );
      }, needsNewServer);

      expect(hasReusedServer).toBe(!needsNewServer);
      expect(changeSummaries).toEqual([
        'created ConfigMap a',
        'changed ConfigMap a',
        'deleted ConfigMap a',
        'created Service web',
      ]);
      const changes = objectChanges.kind === 'present' ? objectChanges.value : [];
      expect(changes[2]?.object).toMatchObject({ data: { step: '2' } });
      expect(changes[2]?.object.metadata).not.toHaveProperty('managedFields');
    },
  );

  it('records the objects that a test changes through KUBECONFIG, but not the cleanup between runs', async () => {
    const config = JSON.parse(readFileSync(testbed.variables['KUBECONFIG']!, 'utf8')) as Kubeconfig;
    const testBody = async (): Promise<void> => {
      const { server, 'certificate-authority-data': ca } = config.clusters[0].cluster;
      const headers = {
        authorization: `Bearer ${config.users[0].user.token}`,
        'content-type': 'application/json',
      };
      const post = request(`${server}${configMaps}`, {
        method: 'POST',
        headers,
        ca: atob(ca),
        agent: false,
      });
      await once(post.end(JSON.stringify(objectNamed('a'))), 'response');
    };

    for (const { changeSummaries, hasReusedServer } of [
      await recordRun(testBody),
      await recordRun(testBody),
    ]) {
      expect(changeSummaries).toEqual(['created ConfigMap a']);
      expect(hasReusedServer).toBe(false);
    }
  });

  it('neither reuses a server nor records changes if `--storage-media-type` is protobuf', async () => {
    const record = await recordRun(async () => {
      await using env = await startEnvironment({
        'storage-media-type': 'application/vnd.kubernetes.protobuf',
      });
      expect((await env.request('POST', configMaps, objectNamed('a'))).status).toBe(201);
    });

    expect(record).toMatchObject({
      hasReusedServer: false,
      changeSummaries: undefined,
      objectChanges: { kind: 'missing', reason: expect.stringContaining('JSON') as string },
    });
  });
});

type Kubeconfig = {
  clusters: [{ cluster: { server: string; 'certificate-authority-data': string } }];
  users: [{ user: { token: string } }];
};

/** Runs `testBody` and records its object changes in the same way as `corral try`. */
async function recordRun(
  testBody: () => Promise<void>,
  needsNewServer = false,
): Promise<Awaited<ReturnType<Testbed['record']>> & { changeSummaries: string[] | undefined }> {
  await testbed.witness.begin({ isNoted: false });
  await testbed.reset();
  const record = await testbed.record({ needsNewServer }, () => testBody().then(() => ({})));
  const { objectChanges } = record;
  const changeSummaries = (objectChanges.kind === 'present' ? objectChanges.value : undefined)?.map(
    ({ type, object }) => `${type} ${object.kind} ${object.metadata.name}`,
  );
  return { ...record, changeSummaries };
}

function startEnvironment(flags: Flags = {}, cwd = tempDir): Promise<FakeEnvtest> {
  return FakeEnvtest.start({ variables: testbed.variables, cwd, flags });
}

/** Identifies an API server by the UID of its default namespace. */
async function fetchServerId(environment: FakeEnvtest): Promise<string> {
  return parseUid(await environment.request('GET', '/api/v1/namespaces/default'));
}

function parseUid({ body }: { readonly body: string }): string {
  return (JSON.parse(body) as { metadata: { uid: string } }).metadata.uid;
}

function listApiServerPids(): readonly string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      const [program, ...args] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      return program === binaries?.apiServer && args.join().includes(tempDir);
    } catch {
      return false;
    }
  });
}
