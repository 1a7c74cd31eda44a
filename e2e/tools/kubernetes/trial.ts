// Runs Kubernetes on a cluster, with a deployment, a watch, and writes that continue while the
// leader is killed, paused and isolated. Then restores a snapshot into a new cluster and checks
// that the objects are unchanged.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import { World } from '../../support/world.js';
import type { KubernetesApi, KubernetesObject } from '@corral/kubernetes';
import { ControlPlane } from '@corral/kubernetes';
import { configMaps, writeInOutage } from './outage.js';
import type { OutageKind, Sighting } from './outage.js';
import type { Programs } from '@corral/kubernetes';

export type TrialOptions = {
  readonly programs: Programs;
  readonly store: 'corral' | 'etcd';
  /** The outages to run in turn. Each one gets an equal share of the objects. */
  readonly outages: readonly OutageKind[];
  readonly objects: number;
  readonly say: (line: string) => void;
  /** If this signal aborts, the trial stops everything that it started and then rejects. */
  readonly signal: AbortSignal;
};

type List = { readonly items: readonly KubernetesObject[] };
const deployments = '/apis/apps/v1/namespaces/default/deployments';
const replicasEach = 10;
/** Kubernetes creates this ConfigMap in every namespace. */
const rootCertificate = 'kube-root-ca.crt';
const ofCertificates = [rootCertificate, 'extension-apiserver-authentication'];
/** This timeout is long because the controllers have their own timeouts before they retry. */
const patienceMs = 90_000;

/** Throws an error that describes what Kubernetes lost or failed to do. */
export async function runTrial(options: TrialOptions): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'corral-kubernetes-'));
  const snapshot = join(folder, 'snapshot.db');
  const { store, say } = options;
  try {
    const objects = await within(
      options,
      { store, failover: 'etcd' },
      join(folder, 'first'),
      (on) => breakLeaders(options, on, snapshot),
    );
    await within(
      options,
      { store, from: snapshot },
      join(folder, 'restored'),
      async ({ plane }) => {
        assert.deepEqual(await everything(plane.api), objects, 'the snapshot lacks objects');
        await plane.api.ask('DELETE', `${configMaps}/${options.outages[0]}-1`);
        say(`a new cluster has all ${objects.length} objects of its snapshot`);
      },
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

type Running = {
  readonly world: World;
  readonly plane: ControlPlane;
  readonly signal: AbortSignal;
};

/**
 * Boots a cluster with a Kubernetes control plane, and keeps both running until `work` finishes or
 * the trial is interrupted.
 */
async function within<T>(
  { programs, say, signal: interrupted }: TrialOptions,
  wanted: Parameters<typeof World.boot>[0],
  folder: string,
  work: (running: Running) => Promise<T>,
): Promise<T> {
  await using world = await World.boot({ workers: 0, ...wanted }, interrupted);
  const begun = systemClock.now();
  const etcdServers = await world.cluster.endpoints();
  await using plane = await ControlPlane.start({ programs, etcdServers, folder });
  say(`the API server is ready after ${seconds(systemClock.now() - begun)}`);
  const end = new AbortController();
  const interruption = new Promise<never>((_, reject) => {
    const stop = (): void => reject(interrupted.reason as Error);
    interrupted.addEventListener('abort', stop, { once: true, signal: end.signal });
    if (interrupted.aborted) stop();
  });
  try {
    return await Promise.race([work({ world, plane, signal: end.signal }), interruption]);
  } finally {
    end.abort();
  }
}

/**
 * Writes objects during each outage, checks them, and saves a snapshot. Returns the objects that
 * the snapshot should contain.
 */
async function breakLeaders(
  { outages, objects, say }: TrialOptions,
  { world: { cluster }, plane, signal }: Running,
  snapshot: string,
): Promise<readonly string[]> {
  const { api } = plane;
  await api.ask('POST', deployments, deployment(replicasEach));
  await untilRunning(api, replicasEach);
  const watched: string[] = [];
  const onChange = ({ type, object }: { type: string; object: KubernetesObject }): number =>
    watched.push(`${type} ${object.metadata.name}`);
  void api.follow(configMaps, onChange, { signal });

  const written: string[] = [];
  for (const [i, kind] of outages.entries()) {
    const replicas = (i + 2) * replicasEach;
    await api.ask('PATCH', `${deployments}/web`, { spec: { replicas } });
    const each = Math.ceil(objects / outages.length);
    const sighting = await writeInOutage(cluster, plane, { kind, objects: each });
    written.push(...sighting.names);
    say(describe(sighting));
    await untilRunning(api, replicas);
  }
  const all = [...written, rootCertificate].sort();
  await checkStored(cluster, all);
  await checkWatched(watched, all);
  say(
    'each member has all objects, the watch saw each of them once, and the deployment has its pods',
  );

  const [endpoint = ''] = await cluster.endpoints();
  const save = ['etcdctl', '--endpoints', endpoint, 'snapshot', 'save', snapshot];
  const ends = { stdin: undefined, stdout: process.stderr, stderr: process.stderr };
  assert.equal(await cluster.runHere(save, ends, process.env), 0, 'no snapshot was saved');
  return everything(api);
}

/**
 * Waits until the deployment has `replicas` ready pods, which requires the controllers, the
 * scheduler and the nodes to work.
 */
async function untilRunning(api: KubernetesApi, replicas: number): Promise<void> {
  await poll(
    async () => {
      const web = await api.ask('GET', `${deployments}/web`).catch(() => undefined);
      return web?.status?.['readyReplicas'] === replicas ? true : undefined;
    },
    { clock: systemClock, what: `${replicas} ready pods`, timeoutMs: patienceMs },
  );
}

/**
 * Checks that every etcd member stores exactly these ConfigMaps. It queries the members directly,
 * because the API server responds from a cache.
 */
async function checkStored(cluster: Cluster, names: readonly string[]): Promise<void> {
  const prefix = '/registry/configmaps/default/';
  const code = (text: string): string => Buffer.from(text).toString('base64');
  const range = { key: code(prefix), range_end: code(`${prefix.slice(0, -1)}0`) };
  const body = JSON.stringify({ ...range, keys_only: true });
  const { nodes } = await cluster.status({ units: false });
  for (const { name: member, clientUrls } of nodes) {
    const answer = await fetch(`${clientUrls[0]}/v3/kv/range`, { method: 'POST', body });
    const { kvs = [] } = (await answer.json()) as { kvs?: readonly { readonly key: string }[] };
    const found = kvs.map(({ key }) => Buffer.from(key, 'base64').toString().slice(prefix.length));
    assert.deepEqual(found.sort(), names, `${member} does not store the expected objects`);
  }
}

async function checkWatched(watched: readonly string[], names: readonly string[]): Promise<void> {
  const sawAll = (): true | undefined => (watched.length >= names.length ? true : undefined);
  const wait = {
    clock: systemClock,
    what: 'the watch to report every object',
    timeoutMs: patienceMs,
  };
  await poll(sawAll, wait);
  const expected = names.map((name) => `ADDED ${name}`);
  assert.deepEqual(watched.toSorted(), expected, 'the watch reported unexpected events');
}

/**
 * Lists the name and resource version of the objects that must survive a restore. Certificates are
 * excluded, because each control plane writes its own.
 */
async function everything(api: KubernetesApi): Promise<readonly string[]> {
  const paths = ['/api/v1/configmaps', '/api/v1/namespaces', '/api/v1/services'];
  const lists = await Promise.all(paths.map((path) => api.ask<List>('GET', path)));
  return lists.flatMap(({ items }, i) =>
    items
      .filter(({ metadata }) => !ofCertificates.includes(metadata.name))
      .map(({ metadata: { namespace = '', name, resourceVersion = '' } }) =>
        [paths[i], namespace, name, resourceVersion].join(' '),
      ),
  );
}

function deployment(replicas: number): object {
  const labels = { app: 'web' };
  const container = { name: 'web', image: 'none' };
  const template = { metadata: { labels }, spec: { containers: [container] } };
  return {
    metadata: { name: 'web' },
    spec: { replicas, selector: { matchLabels: labels }, template },
  };
}

function describe(sighting: Sighting): string {
  const {
    kind,
    names: { length },
    ms,
    longestMs,
    refused,
    refusedYetWritten,
  } = sighting;
  const seen = `${length} objects in ${seconds(ms)}, the slowest in ${seconds(longestMs)}`;
  return `leader ${words[kind]}: ${seen}; failed requests: ${refused}, of which applied anyway: ${refusedYetWritten}`;
}

const words = { kill: 'killed', pause: 'paused', cut: 'cut off' } as const;

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
