// Which failures of etcd a search tries.
import { ClusterError } from '@corral/kit';
import { casesOf, racesOf, similarCasesOf } from '@corral/witness';
import type { Failure } from '@corral/witness';
import type { Protocol } from '../runs/protocol.js';

/** `canLoseLeader`: enough members are left to elect another one. */
export function etcdProtocol({ canLoseLeader }: { readonly canLoseLeader: boolean }): Protocol {
  const isPossible = ({ kind }: Failure): boolean => canLoseLeader || kind !== 'leader-killed';
  return {
    name: 'etcd',
    run: 'corral run',
    choose(plain, vocabulary) {
      const seen = plain.at(-1)?.seen ?? [];
      return {
        cases: casesOf(seen, vocabulary).filter(isPossible),
        similar: similarCasesOf(seen, vocabulary),
        races: racesOf(seen, vocabulary),
      };
    },
    unasked: () =>
      new ClusterError('E_FAILED', 'the command passed, and asked the store for nothing', {
        remedies: ['make your program take its addresses from ETCD_ENDPOINTS'],
      }),
  };
}
