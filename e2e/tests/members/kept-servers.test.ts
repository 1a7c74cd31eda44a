// Tests that during a search envtest gets API servers that are reused across runs, and that each
// run's object changes are recorded.
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, findInstallation } from '@corral/cluster';
import { Testbed } from '@corral/kubernetes';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Environment, crds, until } from '../../tools/kubernetes/environment.js';
import type { Flags } from '../../tools/kubernetes/environment.js';
import { convertedCrd, crdOf, denyingWebhook } from '../../tools/kubernetes/extensions.js';
import { programsHere } from '../../support/kubernetes/programs-here.js';

const programs = programsHere({ hasControllers: false });
const maps = '/api/v1/namespaces/default/configmaps';
const services = '/api/v1/namespaces/default/services';
const cakes = '/apis/shop.test/v1/cakes';
const named = (name: string, more = {}): object => ({ metadata: { name }, ...more });

let folder: string;
let cluster: Cluster;
let testbed: Testbed;

describe.runIf(programs !== undefined)('API servers during a search', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
    const spec = {
      name: `kept-${process.pid}`,
      runtime: 'process',
      central: 1,
      workers: 0,
    } as const;
    cluster = await Cluster.up({
      home: join(folder, 'home'),
      spec: { ...spec, cloudConfigs: {}, ignoreUnknown: false },
    });
    const members = await cluster.endpoints();
    testbed = await Testbed.start({
      programs: programs!,
      files: findInstallation(),
      etcdServers: members,
      members,
      folder: join(folder, 'kubernetes'),
      isForSearch: true,
    });
  }, 120_000);

  afterAll(async () => {
    await testbed[Symbol.asyncDispose]();
    const left = serversRunning();
    await cluster.down();
    rmSync(folder, { recursive: true, force: true });
    expect(left).toEqual([]);
  });

  it('reuses a server without leftovers from a run that was killed', async () => {
    const service = named('web', {
      spec: { type: 'NodePort', clusterIP: '10.0.0.77', ports: [{ port: 80, nodePort: 30_077 }] },
    });
    const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
    const role = '/apis/rbac.authorization.k8s.io/v1/clusterroles/cluster-admin';
    const ids: string[] = [];
    const statuses: number[][] = [];
    const test = async (): Promise<void> => {
      const one = await start();
      ids.push(await idOf(one));
      const responses = [
        await one.ask('POST', maps, { metadata: { name: 'a', finalizers: ['shop.test/hold'] } }),
        await one.ask('POST', services, service),
        await one.ask('POST', leases, named('node-1')),
        await one.ask('DELETE', role),
        await one.ask('POST', '/api/v1/namespaces', named('shop')),
        await one.ask('POST', '/api/v1/namespaces/shop/configmaps', named('a')),
        await one.ask('DELETE', '/api/v1/namespaces/shop'),
      ];
      statuses.push(responses.map(({ status }) => status));
      await one.stop('SIGKILL');
    };

    const runs = [await run(test), await run(() => test().then(test))];

    expect(statuses).toEqual(Array(3).fill([201, 201, 201, 200, 201, 201, 200]));
    expect(new Set(ids).size).toBe(1);
    expect(runs.map(({ hasReusedServer }) => hasReusedServer)).toEqual([true, true]);
    expect(runs[1]?.told).toEqual([...runs[0]!.told!, ...runs[0]!.told!]);
  });

  it('resets users, roles, tokens and webhooks between runs', async () => {
    const test = async (): Promise<void> => {
      // The environment is deliberately left running, as it would be after a Go panic.
      const one = await start();
      const ann = one.addUser('ann', ['cooks']);
      const accounts = '/api/v1/namespaces/default/serviceaccounts';
      await one.ask('POST', accounts, named('bot'));
      const issued = await one.ask('POST', `${accounts}/bot/token`, { spec: {} });
      const { token } = (JSON.parse(issued.body) as { status: { token: string } }).status;
      expect((await one.ask('GET', maps, undefined, ann)).status).toBe(403);
      expect((await one.ask('GET', maps, undefined, { token })).body).toContain(
        'serviceaccount:default:bot',
      );
      expect((await one.ask('POST', maps, named('a'))).status).toBe(201);

      const roleRef = { kind: 'ClusterRole', name: 'cluster-admin' };
      const binding = named('cooks', { roleRef, subjects: [{ kind: 'Group', name: 'cooks' }] });
      await one.ask('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', binding);
      const webhooks = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
      await using webhook = await denyingWebhook();
      await one.ask('POST', webhooks, webhook.configuration);
      await until(async () =>
        (await one.ask('POST', `${maps}?dryRun=All`, named('b'), ann)).body.includes(
          'denied the request',
        ),
      );
    };

    await run(test);
    await run(test);
  });

  it("keeps envtest's CRDs between runs in the same directory, and removes other CRDs", async () => {
    const uids: string[] = [];
    const test = (cwd: string) => async (): Promise<void> => {
      await using one = await start({}, cwd);
      await one.install(crdOf('Cake'));
      // Wait until the CRD's Established time is backdated. The API server delays each create for a
      // newly established CRD.
      await until(async () => {
        const { body } = await one.ask('GET', `${crds}/cakes.shop.test`);
        type Condition = { type: string; lastTransitionTime: string };
        const crd = JSON.parse(body) as { metadata: Flags; status: { conditions: Condition[] } };
        const since = crd.status.conditions.find(({ type }) => type === 'Established');
        return since!.lastTransitionTime < crd.metadata['creationTimestamp']!;
      });
      uids.push(uidOf(await one.ask('GET', `${crds}/cakes.shop.test`)));
      expect((await one.ask('GET', '/apis')).body).not.toContain('later.test');
      expect((await one.ask('POST', crds, crdOf('Pie', 'later.test'))).status).toBe(201);
      await one.discover('pies.later.test');
      const cake = named('a', { apiVersion: 'shop.test/v1', kind: 'Cake' });
      expect((await one.ask('GET', `${cakes}?resourceVersion=0`)).body).not.toContain('"name":"a"');
      expect((await one.ask('POST', cakes, cake)).status).toBe(201);
    };
    const other = join(folder, 'other');
    mkdirSync(other);

    const runs = [await run(test(folder)), await run(test(folder)), await run(test(other))];

    expect(uids[1]).toBe(uids[0]);
    expect(uids[2]).not.toBe(uids[0]);
    expect(runs.map(({ told }) => told)).toEqual(Array(3).fill(['created Cake a']));
  });

  it("uses the current run's conversion webhook for a CRD that is kept", async () => {
    const test = (note: string) => async (): Promise<void> => {
      await using one = await start();
      await using webhook = await convertedCrd('Bun', note);
      await one.install(webhook.crd);
      const bun = named(note, { apiVersion: 'shop.test/v1', kind: 'Bun' });
      expect((await one.ask('POST', '/apis/shop.test/v1/buns', bun)).status).toBe(201);
      let items: unknown[] = [];
      await until(async () => {
        ({ items } = JSON.parse(
          (await one.ask('GET', '/apis/shop.test/v2/buns?resourceVersion=0')).body,
        ) as { items: unknown[] });
        return items.length > 0;
      });
      expect(items).toMatchObject([{ metadata: { name: note }, note }]);
    };

    await run(test('first'));
    await run(test('second'));
  });

  it('uses separate servers for concurrent environments and for different flags', async () => {
    const ids: string[] = [];
    const test = async (): Promise<void> => {
      await using one = await start();
      await using two = await start();
      for (const each of [one, two]) {
        ids.push(await idOf(each));
        expect((await each.ask('POST', maps, named('a'))).status).toBe(201);
      }
    };
    await run(test);
    await run(test);
    expect(ids[0]).not.toBe(ids[1]);
    expect(ids.slice(2)).toEqual(ids.slice(0, 2));

    await run(async () => {
      await using one = await start({ 'service-cluster-ip-range': '10.7.0.0/24' });
      expect((await one.ask('GET', `${services}/kubernetes`)).body).toContain('10.7.0.1');
    });
    // Two idle servers remain, plus the one that KUBECONFIG points to.
    await expect.poll(serversRunning).toHaveLength(3);
  });

  it('keeps objects across an API server restart and provides a working etcd', async () => {
    await run(async () => {
      await using one = await start();
      await one.ask('POST', maps, named('a'));
      await one.restartServer();
      expect((await one.ask('GET', `${maps}/a`)).status).toBe(200);

      const call = (name: string): Promise<Response> =>
        fetch(`${one.etcdUrl}/v3/kv/${name}`, { method: 'POST', body: '{"key":"YQ=="}' });
      await call('put');
      expect(await (await call('range')).json()).toMatchObject({ count: '1' });
    });
  });

  it.each([false, true])(
    'records changes in order (needsNewServer: %s)',
    async (needsNewServer) => {
      const {
        changes = [],
        told,
        hasReusedServer,
      } = await run(async () => {
        await using one = await start();
        await one.install(crdOf('Cake'));
        await one.ask('POST', maps, named('a', { data: { step: '1' } }));
        await one.ask('PATCH', `${maps}/a`, { data: { step: '2' } });
        await one.ask('DELETE', `${maps}/a`);
        await one.ask('POST', services, named('web', { spec: { ports: [{ port: 80 }] } }));
      }, needsNewServer);

      expect(hasReusedServer).toBe(!needsNewServer);
      expect(told).toEqual([
        'created ConfigMap a',
        'changed ConfigMap a',
        'deleted ConfigMap a',
        'created Service web',
      ]);
      expect(changes[2]?.object).toMatchObject({ data: { step: '2' } });
      expect(changes[2]?.object.metadata).not.toHaveProperty('managedFields');
    },
  );

  it('records changes on the KUBECONFIG server, excluding those made by a reset', async () => {
    const config = JSON.parse(readFileSync(testbed.variables['KUBECONFIG']!, 'utf8')) as Kubeconfig;
    const test = async (): Promise<void> => {
      const { server, 'certificate-authority-data': ca } = config.clusters[0].cluster;
      const headers = {
        authorization: `Bearer ${config.users[0].user.token}`,
        'content-type': 'application/json',
      };
      const sent = request(`${server}${maps}`, {
        method: 'POST',
        headers,
        ca: atob(ca),
        agent: false,
      });
      await once(sent.end(JSON.stringify(named('a'))), 'response');
    };

    for (const { told, hasReusedServer } of [await run(test), await run(test)]) {
      expect(told).toEqual(['created ConfigMap a']);
      expect(hasReusedServer).toBe(false);
    }
  });

  it('starts a new server and records no changes for a custom storage media type', async () => {
    const ran = await run(async () => {
      await using one = await start({
        'storage-media-type': 'application/vnd.kubernetes.protobuf',
      });
      expect((await one.ask('POST', maps, named('a'))).status).toBe(201);
    });

    expect(ran).toMatchObject({ hasReusedServer: false, changes: undefined });
  });
});

type Kubeconfig = {
  clusters: [{ cluster: { server: string; 'certificate-authority-data': string } }];
  users: [{ user: { token: string } }];
};

/** Resets the testbed and records one run, in the same way as a search does. */
async function run(
  test: () => Promise<void>,
  needsNewServer = false,
): Promise<Awaited<ReturnType<Testbed['record']>> & { told: string[] | undefined }> {
  await testbed.witness.begin({ isNoted: false });
  await testbed.reset();
  const ran = await testbed.record({ needsNewServer }, () => test().then(() => ({})));
  const told = ran.changes?.map(
    ({ type, object }) => `${type} ${object.kind} ${object.metadata.name}`,
  );
  return { ...ran, told };
}

function start(flags: Flags = {}, cwd = folder): Promise<Environment> {
  return Environment.start({ variables: testbed.variables, cwd, flags });
}

/** Identifies an API server by the UID of its default namespace. */
async function idOf(environment: Environment): Promise<string> {
  return uidOf(await environment.ask('GET', '/api/v1/namespaces/default'));
}

function uidOf({ body }: { readonly body: string }): string {
  return (JSON.parse(body) as { metadata: { uid: string } }).metadata.uid;
}

function serversRunning(): readonly string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      const [program, ...words] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      return program === programs?.apiServer && words.join().includes(folder);
    } catch {
      return false;
    }
  });
}
