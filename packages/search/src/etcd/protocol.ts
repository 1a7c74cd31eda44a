// Which faults of etcd a search tries, and in which order.
import { ClusterError } from '@corral/kit';
import { selectFaults, selectRaceFaults, selectSimilarFaults } from '@corral/witness';
import type { RequestFault, RequestFaultKind, RecordedRequest } from '@corral/witness';
import type { Protocol } from '../runs/protocol.js';
import { signsOf } from './signs.js';

const unreachable: NonNullable<Protocol['unreachable']> = {
  said: 'The tests must read ETCD_ENDPOINTS, connect to a port that Corral listens on, or start etcd from PATH. Corral cannot inject faults into an embedded etcd or a container that the tests start.',
  remedies: [
    '--port PORT  # before the --, if the tests connect to a fixed port on localhost',
    "--env 'NAME={urls}'  # if they read another environment variable; {url}, {host} and {port} also work",
    '--kubernetes  # if they test a Kubernetes operator',
  ],
};

/** By how often they have exposed a bug; among the rest, those that take seconds come last. */
const tiers: Readonly<Record<RequestFaultKind<'etcd'>, number>> = {
  // They are planned only where the user has asked for them.
  'killed-before': 1,
  'killed-after': 1,
  'answer-lost': 2,
  refused: 3,
  'lease-expired': 3,
  'watch-ended': 3,
  'watch-compacted': 4,
  'renewal-lost': 4,
  overtaken: 5,
  'no-leader': 8,
  unavailable: 8,
  'late-start': 9,
  'leader-killed': 10,
};

/** `canLoseLeader`: enough members are left to elect another one. */
export function etcdProtocol({ canLoseLeader }: { readonly canLoseLeader: boolean }): Protocol {
  const isPossible = ({ kind }: RequestFault): boolean => canLoseLeader || kind !== 'leader-killed';
  return {
    name: 'etcd',
    run: 'corral run',
    choose(plain, vocabulary) {
      const seen = plain.at(-1)?.seen ?? [];
      return {
        cases: selectFaults(seen, vocabulary).filter(isPossible),
        similar: selectSimilarFaults(seen, vocabulary),
        races: selectRaceFaults(seen, vocabulary),
        tierOf,
      };
    },
    signsOf,
    unreachable,
    unasked: () =>
      new ClusterError(
        'E_FAILED',
        'the tests connected to the cluster, but sent no request that a fault can be injected into',
        {
          remedies: ['make the application use ETCD_ENDPOINTS, not CORRAL_DIRECT_ENDPOINTS'],
        },
      ),
  };
}

function tierOf({ kind, name }: RequestFault, request: RecordedRequest | undefined): number {
  const tier = tiers[kind as RequestFaultKind<'etcd'>];
  if (request?.sort === 'read' || /^Lease(Grant|Revoke)/.test(name)) return tier + 3;
  // The retry of a conditional write meets its own first attempt.
  return kind === 'answer-lost' && request?.answer !== undefined && / if /.test(name) ? 0 : tier;
}
