// The sample applications of `npx nx trial-programs`. Each has a bug that is common in etcd
// clients, and links to a report of that bug in a real project. Its directory contains the program,
// its test, and a `fix.diff` that fixes only that bug.

export type SampleProgram = {
  /** The name of the program's directory. */
  readonly name: string;
  readonly bug: string;
  /** The fault kinds that expose the bug. A finding of any other kind does not count. */
  readonly exposedBy: readonly string[];
  /** The value for `corral try --kill`. Only processes with this word in their command line may be killed. */
  readonly killPattern?: string;
};

const github = 'https://github.com';

/** Faults that last long enough for a short lease to expire, or for another client to act between two requests. */
const outageFaults = ['leader-killed', 'no-leader', 'unavailable'];
const watchFaults = ['watch-ended', 'watch-compacted', 'leader-killed'];
const delayFaults = ['overtaken', ...outageFaults];
const killFaults = ['killed-before', 'killed-after'];

export const programs: readonly (SampleProgram & { readonly reportUrl: string })[] = [
  {
    name: 'invoices',
    bug: "mistakes the result of its own first attempt for another client's write",
    exposedBy: ['answer-lost', 'leader-killed'],
    reportUrl: `${github}/etcd-io/etcd/issues/8998`,
  },
  {
    name: 'seats',
    bug: 'writes under a lock that it no longer holds',
    exposedBy: ['lease-expired'],
    reportUrl: `${github}/etcd-io/etcd/issues/10811`,
  },
  {
    name: 'leader',
    bug: 'keeps leading after its session has expired',
    exposedBy: ['lease-expired', 'renewal-lost', ...outageFaults],
    reportUrl: `${github}/IBM/etcd-java/issues/49`,
  },
  {
    name: 'registration',
    bug: 'never registers again after its lease is gone',
    exposedBy: ['lease-expired', 'renewal-lost', ...outageFaults],
    reportUrl: `${github}/moleculerjs/moleculer/pull/918`,
  },
  {
    name: 'presence',
    bug: 'stops renewing its lease after one error',
    exposedBy: ['renewal-lost', ...outageFaults],
    reportUrl: `${github}/pytorch/pytorch/issues/194870`,
  },
  {
    name: 'chat',
    bug: 'resumes its watch from the current revision instead of the last event',
    exposedBy: watchFaults,
    reportUrl: `${github}/lytics/metafora/issues/26`,
  },
  {
    name: 'hosts',
    bug: 'misses what happens between its list and its watch',
    exposedBy: outageFaults,
    reportUrl: `${github}/abronan/libkv/issues/15`,
  },
  {
    name: 'prices',
    bug: 'keeps keys that were deleted while its watch was down',
    exposedBy: watchFaults,
    reportUrl: `${github}/cilium/cilium/issues/24740`,
  },
  {
    name: 'settings',
    bug: 'treats the error that ends its watch as a change',
    exposedBy: watchFaults,
    reportUrl: `${github}/marieai/marie-ai/issues/152`,
  },
  {
    name: 'notes',
    bug: 'connects to only one member',
    exposedBy: ['leader-killed'],
    reportUrl: `${github}/kubernetes/kubernetes/issues/6559`,
  },
  {
    name: 'results',
    bug: "overwrites other clients' additions with a stale value",
    exposedBy: delayFaults,
    reportUrl: `${github}/etcd-io/etcd/issues/8058`,
  },
  {
    name: 'tickets',
    bug: 'increments a counter without a compare-and-swap',
    exposedBy: delayFaults,
    reportUrl: `${github}/jplana/python-etcd/issues/85`,
  },
  {
    name: 'rooms',
    bug: 'checks and books a room in two separate requests',
    exposedBy: delayFaults,
    reportUrl: `${github}/ai-dynamo/dynamo/pull/2044`,
  },
  {
    name: 'screen',
    bug: 'releases a lock that another client now holds',
    exposedBy: delayFaults,
    reportUrl: `${github}/lytics/metafora/issues/25`,
  },
  {
    name: 'kitchen',
    bug: 'waits for an event that happened before its watch started',
    exposedBy: outageFaults,
    reportUrl: `${github}/etcd-io/etcd/pull/2154`,
  },
  {
    name: 'digest',
    bug: 'locks without a lease',
    exposedBy: killFaults,
    reportUrl: `${github}/hashicorp/vault/pull/2526`,
    killPattern: 'digest.js',
  },
  {
    name: 'pictures',
    bug: 'never finishes work that it started before a crash',
    exposedBy: killFaults,
    reportUrl: `${github}/GeorgeMac/adagio/issues/28`,
    killPattern: 'pictures.py',
  },
  {
    name: 'songs',
    bug: 'writes a record without its entry in an index',
    exposedBy: killFaults,
    reportUrl: `${github}/criticalstack/e2d/issues/5`,
    killPattern: 'songs.js',
  },
  {
    name: 'pages',
    bug: 'deletes the old name of a page before it writes the new one',
    exposedBy: killFaults,
    reportUrl: `${github}/sensu/sensu-go/issues/540`,
    killPattern: 'rename',
  },
  {
    name: 'lockers',
    bug: 'leaks a reservation when it crashes',
    exposedBy: killFaults,
    reportUrl: `${github}/dotmesh-io/dotmesh/issues/62`,
    killPattern: 'lockers.js',
  },
];
