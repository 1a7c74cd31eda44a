// Routes for state that is kept in etcd: fleet units, reboot locks, and the registrations of the
// discovery token.
import { ClientError, EtcdApiError } from '@corral/etcd-client';
import { ClusterError, errorMessage, fetchDirectly, randomPrng } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { LocksmithError, RebootLock, listLockGroups } from '@corral/locksmith';
import type { FastifyInstance } from 'fastify';
import type { Discovery, Locks } from './api-types.js';
import type { ClusterSource } from './cluster-source.js';

const requestTimeoutMs = 1_000;

export function panelRoutes(app: FastifyInstance, source: ClusterSource, clock: Clock): void {
  app.get('/api/v1/fleet', async () => {
    const status = await source.fleet().status();
    return status.nodes.length + status.units.length === 0 ? null : status;
  });
  app.get('/api/v1/locks', () => readLocks(source, clock));
  app.get('/api/v1/discovery', async () => (await readDiscovery(source)) ?? null);
}

async function readLocks(source: ClusterSource, clock: Clock): Promise<Locks> {
  const etcd = await source.client({ role: 'central', timeoutMs: requestTimeoutMs });
  try {
    const groups = await listLockGroups(etcd);
    return await Promise.all(
      groups.map((group) => {
        const lock = new RebootLock({ etcd, group, clock, prng: randomPrng() });
        return readLock(group, lock, source.plan.nodes);
      }),
    );
  } catch (error) {
    if (!(error instanceof ClientError || error instanceof EtcdApiError)) throw error;
    const message = `cannot read the reboot lock from etcd: ${error.message}`;
    const remedies = ['corral status  # shows which nodes are unavailable'] as const;
    throw new ClusterError('E_NO_QUORUM', message, { cause: error, remedies });
  } finally {
    etcd.close();
  }
}

async function readLock(
  group: string,
  lock: RebootLock,
  nodes: ClusterSource['plan']['nodes'],
): Promise<Locks[number]> {
  try {
    const { max, holders, problem = null } = await lock.status();
    return {
      group,
      max,
      holders: holders.map(({ id, note: info }) => ({
        id,
        node: nodes.find(({ machineId }) => machineId === id)?.name ?? null,
        since: info === undefined ? null : new Date(info.since).toISOString(),
        reason: info?.reason ?? null,
      })),
      problem,
    };
  } catch (error) {
    if (!(error instanceof LocksmithError)) throw error;
    return { group, max: 0, holders: [], problem: error.message };
  }
}

/** Returns undefined if the cluster was bootstrapped without a discovery token. */
async function readDiscovery(source: ClusterSource): Promise<Discovery | undefined> {
  const { discovery: service } = await source.status({ units: false });
  if (service === null) return undefined;
  const { url, token, size } = service;
  const tokenUrl = `${url.replace(/\/$/, '')}/${token}`;
  const response = await fetchDirectly(tokenUrl, {
    signal: AbortSignal.timeout(requestTimeoutMs),
  }).catch((error: unknown) => {
    const message = `the discovery service is not responding at ${tokenUrl}: ${errorMessage(error)}`;
    throw new ClusterError('E_TIMEOUT', message, { cause: error });
  });
  const { node } = (await response.json()) as { readonly node?: TokenNode };
  const registrations = [...(node?.nodes ?? [])].sort((a, b) => a.createdIndex - b.createdIndex);
  return { url, token, size, seats: registrations.map(parseRegistration) };
}

type TokenNode = {
  readonly nodes?: readonly {
    readonly key: string;
    readonly value: string;
    readonly createdIndex: number;
  }[];
};

/** A member registers as `name=url`, or as `name=url,name=url` if it has several URLs. */
function parseRegistration({ key, value }: { readonly key: string; readonly value: string }) {
  const [firstPeer = ''] = value.split(',');
  const separatorIndex = firstPeer.indexOf('=');
  return {
    id: key.replace(/^.*\//, ''),
    name: firstPeer.slice(0, separatorIndex),
    url: firstPeer.slice(separatorIndex + 1),
  };
}
