// Mistakes of programs that lean on etcd, and where people met them. Each has a folder with the program, its test,
// and `mended.diff`, which mends that mistake alone.

export type Program = {
  /** Its folder. */
  readonly name: string;
  readonly mistake: string;
  /** A word in the command lines of its own processes, which may die. */
  readonly kill?: string;
};

const github = 'https://github.com';

export const programs: readonly (Program & { readonly thread: string })[] = [
  {
    name: 'invoices',
    mistake: 'takes what its first attempt did for the work of another',
    thread: `${github}/etcd-io/etcd/issues/8998`,
  },
  {
    name: 'seats',
    mistake: 'writes under a lock that it no longer holds',
    thread: `${github}/etcd-io/etcd/issues/10811`,
  },
  {
    name: 'leader',
    mistake: 'leads on after its session has ended',
    thread: `${github}/IBM/etcd-java/issues/49`,
  },
  {
    name: 'registration',
    mistake: 'never registers again after its lease is gone',
    thread: `${github}/moleculerjs/moleculer/pull/918`,
  },
  {
    name: 'presence',
    mistake: 'renews its lease no more after one error',
    thread: `${github}/pytorch/pytorch/issues/194870`,
  },
  {
    name: 'chat',
    mistake: 'watches from now on, and not from the last event that it saw',
    thread: `${github}/lytics/metafora/issues/26`,
  },
  {
    name: 'hosts',
    mistake: 'misses what happens between its list and its watch',
    thread: `${github}/abronan/libkv/issues/15`,
  },
  {
    name: 'prices',
    mistake: 'keeps what was deleted while it did not watch',
    thread: `${github}/cilium/cilium/issues/24740`,
  },
  {
    name: 'settings',
    mistake: 'takes the error that ends its watch for a change',
    thread: `${github}/marieai/marie-ai/issues/152`,
  },
  {
    name: 'notes',
    mistake: 'knows one member of the cluster',
    thread: `${github}/kubernetes/kubernetes/issues/6559`,
  },
  {
    name: 'results',
    mistake: 'writes what it has read before, without what others added',
    thread: `${github}/etcd-io/etcd/issues/8058`,
  },
  {
    name: 'tickets',
    mistake: 'counts on from a number that another one has counted on, too',
    thread: `${github}/jplana/python-etcd/issues/85`,
  },
  {
    name: 'rooms',
    mistake: 'looks whether a room is free, and books it later',
    thread: `${github}/ai-dynamo/dynamo/pull/2044`,
  },
  {
    name: 'screen',
    mistake: 'gives back what another one has taken over',
    thread: `${github}/lytics/metafora/issues/25`,
  },
  {
    name: 'kitchen',
    mistake: 'waits for news that came before its watch',
    thread: `${github}/etcd-io/etcd/pull/2154`,
  },
  {
    name: 'digest',
    mistake: 'locks without a lease',
    thread: `${github}/hashicorp/vault/pull/2526`,
    kill: 'digest.js',
  },
  {
    name: 'pictures',
    mistake: 'never does what it had begun before it died',
    thread: `${github}/GeorgeMac/adagio/issues/28`,
    kill: 'pictures.py',
  },
  {
    name: 'songs',
    mistake: 'writes a record without its entry in an index',
    thread: `${github}/criticalstack/e2d/issues/5`,
    kill: 'songs.js',
  },
  {
    name: 'pages',
    mistake: 'deletes the old name of a page before it writes the new one',
    thread: `${github}/sensu/sensu-go/issues/540`,
    kill: 'rename',
  },
  {
    name: 'lockers',
    mistake: 'reserves what nobody gets',
    thread: `${github}/dotmesh-io/dotmesh/issues/62`,
    kill: 'lockers.js',
  },
];
