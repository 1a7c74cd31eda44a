// Selects the faults that a search tries against etcd clients, and their order.
import { ClusterError } from '@corral/kit';
import {
  selectFaults,
  selectRaceFaults,
  selectSimilarFaults,
  applyVocabulary,
} from '@corral/fault-proxy';
import type { EtcdRequestRecord, RequestFault, RequestFaultKind } from '@corral/fault-proxy';
import { formatFaultId } from '../runs/fault-id.js';
import type { Protocol } from '../state/protocol.js';
import { faultEffects, isReadOrWrite } from './analysis/fault-trace.js';
import { findRelease, looksLikeLock } from './analysis/locks.js';
import { etcdRules } from './rules/index.js';

const connectionAdvice: NonNullable<Protocol['unreachable']> = {
  said: 'The tests must read ETCD_ENDPOINTS, connect to a port that Corral listens on, or start etcd from PATH. Corral cannot inject faults into an embedded etcd or a container that the tests start.',
  remedies: [
    '--port PORT  # before the --, and without --jobs, if the tests connect to a fixed port on localhost',
    "--env 'NAME={urls}'  # if they read another environment variable; {url}, {host} and {port} also work",
    '--kubernetes  # instead of --port, --env and --tls, if they test a Kubernetes operator',
  ],
};

/** Faults in lower tiers are tried first. They have exposed the most bugs, and take the least time. */
const tiers: Readonly<Record<RequestFaultKind<'etcd'>, number>> = {
  // Process kills are only planned with `--kill`.
  'killed-before': 1,
  'killed-after': 1,
  // No client library recovers from an expired lease or a compacted watch by itself, so these faults reach
  // application code that rarely runs.
  'lease-expired': 1,
  'watch-compacted': 1,
  'answer-lost': 2,
  'watch-ended': 2,
  refused: 3,
  'renewal-lost': 4,
  overtaken: 5,
  'no-leader': 8,
  unavailable: 8,
  'late-start': 9,
  'leader-killed': 10,
};
/** How many of the requests that follow a lock's acquisition are assumed to come from the same application call. */
const requestsAfterLockMax = 2;

/**
 * Creates the protocol for etcd. `canLoseLeader` says whether the cluster has enough members to elect a new leader
 * after losing one.
 */
export function etcdProtocol({ canLoseLeader }: { readonly canLoseLeader: boolean }): Protocol {
  return {
    name: 'etcd',
    run: 'corral run',
    choose(baselines, vocabulary) {
      const requests = baselines.at(-1)?.seen ?? [];
      const lockFaults = selectFaultsUnderLock(applyVocabulary(vocabulary, requests));
      const lockFaultIds = new Set(lockFaults.map(formatFaultId));
      const isUnderLock = (fault: RequestFault): boolean => lockFaultIds.has(formatFaultId(fault));
      const isWanted = (fault: RequestFault): boolean =>
        !isUnderLock(fault) && (canLoseLeader || fault.kind !== 'leader-killed');
      return {
        cases: [...lockFaults, ...selectFaults(requests, vocabulary).filter(isWanted)],
        similar: selectSimilarFaults(requests, vocabulary).filter(isWanted),
        races: selectRaceFaults(requests, vocabulary),
        rules: etcdRules,
        affectsAllClients: ({ kind }) =>
          ['outage', 'lease-loss', 'interleaving'].includes(
            faultEffects[kind as RequestFaultKind<'etcd'>],
          ),
        tierOf: (fault, request) => (isUnderLock(fault) ? 1 : getTier(fault, request)),
        getErrorClass: (fault) =>
          isUnderLock(fault) ? 'error under a lock' : getErrorClass(fault),
      };
    },
    unreachable: connectionAdvice,
    unasked: () =>
      new ClusterError(
        'E_FAILED',
        'the tests connected to the cluster, but sent no request that a fault can be injected into',
        { remedies: ['make the application use ETCD_ENDPOINTS, not CORRAL_DIRECT_ENDPOINTS'] },
      ),
  };
}

/**
 * Returns faults for the requests that directly follow the first acquisition of each lock. An error in these
 * requests may make the application leak the lock.
 */
function selectFaultsUnderLock(requests: readonly EtcdRequestRecord[]): readonly RequestFault[] {
  const faults = requests.flatMap((acquisition, i) => {
    const isCandidate = acquisition.count === 1 && looksLikeLock(acquisition);
    const release = isCandidate ? findRelease(requests, acquisition) : undefined;
    return requests
      .slice(i + 1, release === undefined ? 0 : requests.indexOf(release))
      .filter(isReadOrWrite)
      .slice(0, requestsAfterLockMax)
      .map(({ name, count, sort }): RequestFault => ({
        name,
        count,
        kind: sort === 'read' ? 'answer-lost' : 'refused',
      }));
  });
  return [...new Map(faults.map((fault) => [formatFaultId(fault), fault])).values()];
}

function getTier({ kind, name }: RequestFault, request: EtcdRequestRecord | undefined): number {
  const tier = tiers[kind as RequestFaultKind<'etcd'>];
  // Try faults on reads, lease grants and lease revocations later, because most client libraries retry these
  // requests automatically. (`sort` is the type of the request.)
  if (request?.sort === 'read' || /^Lease(Grant|Revoke)/.test(name)) return tier + 2;
  // Try a lost response to a conditional write first. If the client retries the write, the retry conflicts with the
  // first attempt, which has already been applied.
  return kind === 'answer-lost' && request?.answer !== undefined && / if /.test(name) ? 0 : tier;
}

/** Groups the faults that look the same to a client, such as a lost response and a rejected request. */
function getErrorClass({ kind, times }: RequestFault): string | undefined {
  const effect = faultEffects[kind as RequestFaultKind<'etcd'>];
  if (effect === 'interleaving') return undefined;
  return effect === 'error' && times === undefined ? effect : kind;
}
