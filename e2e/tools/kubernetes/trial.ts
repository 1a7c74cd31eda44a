// Runs Kubernetes on a Corral cluster while the etcd leader is killed, paused and isolated. A
// deployment, a watch and concurrent writes must all keep working. Finally restores a snapshot into
// a new cluster, and checks that the objects are unchanged.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { formatSeconds, poll, systemClock } from '@corral/kit';
import { bootTestCluster } from '../test-cluster.js';
import type { ClusterOptions } from '../test-cluster.js';
import type { KubernetesApi, KubernetesBinaries, KubernetesObject } from '@corral/kubernetes';
import { ControlPlane } from '@corral/kubernetes';
import { configMapsPath, writeDuringOutage } from './outage.js';
import type { OutageKind, OutageResult } from './outage.js';

export type TrialOptions = {
  readonly binaries: KubernetesBinaries;
  readonly store: 'corral' | 'etcd';
  /** The outages to inject, in order. An equal share of the objects is written during each. */
  readonly outages: readonly OutageKind[];
  readonly objectCount: number;
  readonly log: (line: string) => void;
  /** If this signal aborts, the trial stops everything that it started and then rejects. */
  readonly signal: AbortSignal;
};

type ObjectList = { readonly items: readonly KubernetesObject[] };
const deploymentsPath = '/apis/apps/v1/namespaces/default/deployments';
const replicasPerStep = 10;
/** Kubernetes creates this ConfigMap in every namespace. */
const rootCaConfigMap = 'kube-root-ca.crt';
const certificateConfigMaps = [rootCaConfigMap, 'extension-apiserver-authentication'];
/** Long, because the controllers wait for their own timeouts before they retry. */
const controllerTimeoutMs = 90_000;

/** Throws if Kubernetes loses data or fails to make progress. */
export async function runTrial(options: TrialOptions): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-kubernetes-'));
  const snapshot = join(dir, 'snapshot.db');
  const { store, log } = options;
  try {
    const objects = await withKubernetes(
      options,
      { store, failover: 'etcd' },
      join(dir, 'first'),
      (environment) => runOutages(options, environment, snapshot),
    );
    await withKubernetes(
      options,
      { store, from: snapshot },
      join(dir, 'restored'),
      async ({ controlPlane }) => {
        assert.deepEqual(
          await listStableObjects(controlPlane.api),
          objects,
          'the snapshot lacks objects',
        );
        await controlPlane.api.ask('DELETE', `${configMapsPath}/${options.outages[0]}-1`);
        log(`a new cluster has all ${objects.length} objects of its snapshot`);
      },
    );
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

type TrialEnvironment = {
  readonly cluster: Cluster;
  readonly controlPlane: ControlPlane;
  readonly signal: AbortSignal;
};

async function withKubernetes<T>(
  { binaries, log, signal: interruptSignal }: TrialOptions,
  clusterOptions: ClusterOptions,
  dir: string,
  work: (environment: TrialEnvironment) => Promise<T>,
): Promise<T> {
  await using cluster = await bootTestCluster({ workers: 0, ...clusterOptions }, interruptSignal);
  const startMs = systemClock.now();
  const etcdServers = await cluster.endpoints();
  await using controlPlane = await ControlPlane.start({
    programs: binaries,
    etcdServers,
    folder: dir,
  });
  log(`the API server is ready after ${formatSeconds(systemClock.now() - startMs)}`);
  const finished = new AbortController();
  const interruption = new Promise<never>((_, reject) => {
    const onAbort = (): void => reject(interruptSignal.reason as Error);
    interruptSignal.addEventListener('abort', onAbort, { once: true, signal: finished.signal });
    if (interruptSignal.aborted) onAbort();
  });
  try {
    return await Promise.race([
      work({ cluster, controlPlane, signal: finished.signal }),
      interruption,
    ]);
  } finally {
    finished.abort();
  }
}

/**
 * Writes objects during each outage, checks them, and saves a snapshot. Returns the objects that
 * the snapshot should contain.
 */
async function runOutages(
  { outages, objectCount, log }: TrialOptions,
  { cluster, controlPlane, signal }: TrialEnvironment,
  snapshot: string,
): Promise<readonly string[]> {
  const { api } = controlPlane;
  await api.ask('POST', deploymentsPath, makeDeployment(replicasPerStep));
  await waitForReadyPods(api, replicasPerStep);
  const watchEvents: string[] = [];
  const onChange = ({ type, object }: { type: string; object: KubernetesObject }): number =>
    watchEvents.push(`${type} ${object.metadata.name}`);
  void api.follow(configMapsPath, onChange, { signal });

  const written: string[] = [];
  for (const [i, kind] of outages.entries()) {
    const replicas = (i + 2) * replicasPerStep;
    await api.ask('PATCH', `${deploymentsPath}/web`, { spec: { replicas } });
    const objectsPerOutage = Math.ceil(objectCount / outages.length);
    const result = await writeDuringOutage(cluster, controlPlane, {
      kind,
      objectCount: objectsPerOutage,
    });
    written.push(...result.names);
    log(formatOutageResult(result));
    await waitForReadyPods(api, replicas);
  }
  const expectedNames = [...written, rootCaConfigMap].sort();
  await checkStored(cluster, expectedNames);
  await checkWatched(watchEvents, expectedNames);
  log(
    'each member has all objects, the watch saw each of them once, and the deployment has its pods',
  );

  const [endpoint = ''] = await cluster.endpoints();
  const saveCommand = ['etcdctl', '--endpoints', endpoint, 'snapshot', 'save', snapshot];
  const stdio = { stdin: undefined, stdout: process.stderr, stderr: process.stderr };
  assert.equal(await cluster.runHere(saveCommand, stdio, process.env), 0, 'no snapshot was saved');
  return listStableObjects(api);
}

/** Ready pods show that the controllers, the scheduler and the nodes all work. */
async function waitForReadyPods(api: KubernetesApi, replicas: number): Promise<void> {
  await poll(
    async () => {
      const web = await api.ask('GET', `${deploymentsPath}/web`).catch(() => undefined);
      return web?.status?.['readyReplicas'] === replicas ? true : undefined;
    },
    { clock: systemClock, what: `${replicas} ready pods`, timeoutMs: controllerTimeoutMs },
  );
}

/** Queries the etcd members directly, because the API server responds from a cache. */
async function checkStored(cluster: Cluster, names: readonly string[]): Promise<void> {
  const prefix = '/registry/configmaps/default/';
  const toBase64 = (text: string): string => Buffer.from(text).toString('base64');
  const range = { key: toBase64(prefix), range_end: toBase64(`${prefix.slice(0, -1)}0`) };
  const body = JSON.stringify({ ...range, keys_only: true });
  const { nodes } = await cluster.status({ units: false });
  for (const { name: member, clientUrls } of nodes) {
    const response = await fetch(`${clientUrls[0]}/v3/kv/range`, { method: 'POST', body });
    const { kvs = [] } = (await response.json()) as { kvs?: readonly { readonly key: string }[] };
    const storedNames = kvs.map(({ key }) =>
      Buffer.from(key, 'base64').toString().slice(prefix.length),
    );
    assert.deepEqual(storedNames.sort(), names, `${member} does not store the expected objects`);
  }
}

async function checkWatched(
  watchEvents: readonly string[],
  names: readonly string[],
): Promise<void> {
  const hasAllEvents = (): true | undefined =>
    watchEvents.length >= names.length ? true : undefined;
  const pollOptions = {
    clock: systemClock,
    what: 'the watch to report every object',
    timeoutMs: controllerTimeoutMs,
  };
  await poll(hasAllEvents, pollOptions);
  const expected = names.map((name) => `ADDED ${name}`);
  assert.deepEqual(watchEvents.toSorted(), expected, 'the watch reported unexpected events');
}

/**
 * Lists the name and resource version of each object that must survive a restore. Certificate
 * ConfigMaps are excluded, because each control plane writes its own.
 */
async function listStableObjects(api: KubernetesApi): Promise<readonly string[]> {
  const paths = ['/api/v1/configmaps', '/api/v1/namespaces', '/api/v1/services'];
  const lists = await Promise.all(paths.map((path) => api.ask<ObjectList>('GET', path)));
  return lists.flatMap(({ items }, i) =>
    items
      .filter(({ metadata }) => !certificateConfigMaps.includes(metadata.name))
      .map(({ metadata: { namespace = '', name, resourceVersion = '' } }) =>
        [paths[i], namespace, name, resourceVersion].join(' '),
      ),
  );
}

function makeDeployment(replicas: number): object {
  const labels = { app: 'web' };
  const container = { name: 'web', image: 'none' };
  const template = { metadata: { labels }, spec: { containers: [container] } };
  return {
    metadata: { name: 'web' },
    spec: { replicas, selector: { matchLabels: labels }, template },
  };
}

function formatOutageResult(result: OutageResult): string {
  const {
    kind,
    names: { length: objectCount },
    durationMs,
    slowestWriteMs,
    failedAttempts,
    failedButWritten,
  } = result;
  const summary = `${objectCount} objects in ${formatSeconds(durationMs)}, the slowest in ${formatSeconds(slowestWriteMs)}`;
  return `leader ${outageVerbs[kind]}: ${summary}; failed requests: ${failedAttempts}, of which applied anyway: ${failedButWritten}`;
}

const outageVerbs = { kill: 'killed', pause: 'paused', cut: 'isolated' } as const;
