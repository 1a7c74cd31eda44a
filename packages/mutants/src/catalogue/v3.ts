// Planted bugs: the v3 API (V1-V5).
import type { Mutant } from './mutant.js';

const aim = 'v3';

export const v3: readonly Mutant[] = [
  {
    name: 'range-without-barrier',
    rule: 'V1',
    does: 'answers a linearizable Range from what it happens to have',
    file: 'kv-raft/src/api/v3/calls/kv-calls.ts',
    from: 'if (request.serializable) return read();',
    to: 'if (request.key.length >= 0) return read();',
    aim,
    violates: /v3 calls are linearizable/,
  },
  {
    name: 'one-comparison-is-enough',
    rule: 'V2',
    does: 'runs a transaction of which one comparison holds',
    file: 'mvcc/src/keyspace/transaction.ts',
    from: 'if (!succeeded) break;',
    to: 'if (succeeded) break;',
    aim,
    violates: /v3 answers are those of the model/,
  },
  {
    name: 'reads-one-too-far',
    rule: 'V3',
    does: 'leaves out the revision from which a watcher wants to go on',
    file: 'mvcc/src/watch/watch-hub.ts',
    from: 'options.startRevision === 0 ? next : options.startRevision;',
    to: 'options.startRevision === 0 ? next : options.startRevision + 1;',
    aim,
    violates: /v3 watchers see each change once/,
  },
  {
    name: 'renewal-forgotten',
    rule: 'V4',
    does: 'renews a lease without giving it more time',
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
    does: 'never ends a lease that came with a snapshot',
    file: 'kv-raft/src/api/v3/machine/v3-machine.ts',
    from: 'this.leaseTimes.restore(this.store.leases());',
    to: '',
    aim,
    violates: /lease .* is still there/,
  },
];
