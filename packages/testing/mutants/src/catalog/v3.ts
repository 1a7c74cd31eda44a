// Planted bugs in the v3 API (V1-V5).
import type { Mutant } from './mutant.js';

const aim = 'v3';

export const v3Mutants: readonly Mutant[] = [
  {
    name: 'range-without-barrier',
    rule: 'V1',
    does: 'serves a linearizable Range from its local state, without a read barrier',
    file: 'kv-raft/src/api/v3/calls/kv-calls.ts',
    from: 'if (request.serializable) return read();',
    to: 'if (request.key.length >= 0) return read();',
    aim,
    violates: /v3 calls are linearizable/,
  },
  {
    name: 'one-comparison-is-enough',
    rule: 'V2',
    does: 'treats a transaction as successful if any one comparison is true',
    file: 'etcd/mvcc/src/keyspace/transaction.ts',
    from: 'if (!succeeded) break;',
    to: 'if (succeeded) break;',
    aim,
    violates: /v3 answers are those of the model/,
  },
  {
    name: 'reads-one-too-far',
    rule: 'V3',
    does: 'skips the start revision of a watch',
    file: 'etcd/mvcc/src/watch/watch-hub.ts',
    from: 'options.startRevision === 0 ? next : options.startRevision;',
    to: 'options.startRevision === 0 ? next : options.startRevision + 1;',
    aim,
    violates: /v3 watchers see each change once/,
  },
  {
    name: 'renewal-forgotten',
    rule: 'V4',
    does: 'acknowledges a lease renewal without extending the lease',
    file: 'kv-raft/src/api/v3/machine/v3-machine.ts',
    from: 'if (result.ok) this.#renew(id, index);',
    to: 'if (result.ok) this.leaseTimes.granted(id, ttl);',
    also: [
      {
        file: 'kv-raft/src/api/v3/machine/v3-machine.ts',
        from: 'this.leaseTimes.granted(id, lease.grantedTtl);',
        to: '',
      },
    ],
    aim,
    violates: /no v3 lease ends early/,
  },
  {
    name: 'leases-of-snapshots-stay',
    rule: 'V5',
    does: 'never expires a lease that was restored from a snapshot',
    file: 'kv-raft/src/api/v3/machine/v3-machine.ts',
    from: 'this.leaseTimes.restore(this.store.leases());',
    to: '',
    aim,
    violates: /lease .* still exists/,
  },
];
