// The v3 commands and their flags. Both the parser and the help output use this table.
import { bool, flag, int, text } from './flags.js';
import type { Flag } from './flags.js';

export type Command = {
  /** The positional arguments, as help shows them. */
  readonly argsUsage: string;
  readonly usage: string;
  readonly description?: string;
  readonly flags?: readonly Flag[];
};

const cluster = bool('cluster', "use all endpoints from the cluster's member list");
const peerUrls = text('peer-urls', 'comma-separated peer URLs of the member');
const rangeFlags = [
  bool('from-key', 'all keys that are greater than or equal to the given key'),
  bool('prefix', 'all keys with the given prefix'),
];
const passwordPrompt = flag(
  'bool',
  'true',
  'interactive',
  'prompt for the password; if false, read it from standard input',
);

export const commands = {
  'alarm disarm': { argsUsage: '', usage: 'Clears all alarms' },
  'alarm list': { argsUsage: '', usage: 'Lists all alarms' },
  'auth disable': { argsUsage: '', usage: 'Disables authentication' },
  'auth enable': { argsUsage: '', usage: 'Enables authentication' },
  'auth status': { argsUsage: '', usage: 'Shows whether authentication is enabled' },
  'check perf': {
    argsUsage: '[options]',
    usage: 'Runs a one-minute write load and checks throughput and latency',
    flags: [
      bool('auto-compact', 'compact the history after the test'),
      bool('auto-defrag', 'defragment the endpoints after the test'),
      text(
        'load',
        'workload size: s, m, l or xl (150, 1000, 8000 or 15000 writes per second)',
        's',
      ),
      text('prefix', 'prefix for the test keys', '/etcdctl-check-perf/'),
    ],
  },
  compaction: {
    argsUsage: '[options] <revision>',
    usage: 'Discards the history before a revision',
    flags: [bool('physical', 'wait until the old revisions have been removed')],
  },
  defrag: {
    argsUsage: '',
    usage: 'Releases unused storage space on the members',
    flags: [
      cluster,
      text('data-dir', 'not supported: members can only be defragmented while running'),
    ],
  },
  del: {
    argsUsage: '[options] <key> [range_end]',
    usage: 'Deletes a key or a range of keys',
    flags: [...rangeFlags, bool('prev-kv', 'print the deleted key-value pairs')],
  },
  'downgrade cancel': { argsUsage: '', usage: 'Cancels a downgrade' },
  'downgrade enable': {
    argsUsage: '<TARGET_VERSION>',
    usage: 'Starts a downgrade, so that members of an older version (such as 3.5) can join',
  },
  'downgrade validate': {
    argsUsage: '<TARGET_VERSION>',
    usage: 'Checks whether the cluster can be downgraded to a version',
  },
  elect: {
    argsUsage: '<election-name> [proposal]',
    usage: 'Campaigns in a leader election, or observes it',
    flags: [{ ...bool('listen', 'print the current leader without campaigning'), short: 'l' }],
  },
  'endpoint hashkv': {
    argsUsage: '',
    usage: "Prints the hash of each endpoint's key-value history",
    flags: [cluster, int('rev', 'hash up to this revision')],
  },
  'endpoint health': {
    argsUsage: '',
    usage: 'Checks the health of each endpoint',
    flags: [cluster],
  },
  'endpoint status': {
    argsUsage: '',
    usage: 'Prints the status of each endpoint',
    description: 'The simple format has the same columns as --write-out=table.',
    flags: [cluster],
  },
  get: {
    argsUsage: '[options] <key> [range_end]',
    usage: 'Reads a key or a range of keys',
    flags: [
      text('consistency', 'l (linearizable) or s (serializable)', 'l'),
      bool('count-only', 'print only the number of keys; requires --write-out=fields or json'),
      ...rangeFlags,
      bool('keys-only', 'print only the keys'),
      int('limit', 'maximum number of keys'),
      int('max-create-rev', 'only keys created at or before this revision'),
      int('max-mod-rev', 'only keys last modified at or before this revision'),
      int('min-create-rev', 'only keys created at or after this revision'),
      int('min-mod-rev', 'only keys last modified at or after this revision'),
      text('order', 'sort order: ASCEND or DESCEND'),
      bool('print-value-only', 'print only the values (simple format only)'),
      int('rev', 'read at this revision'),
      text('sort-by', 'sort field: CREATE, KEY, MODIFY, VALUE or VERSION'),
    ],
  },
  'lease grant': { argsUsage: '<ttl>', usage: 'Creates a lease with a TTL in seconds' },
  'lease keep-alive': {
    argsUsage: '[options] <leaseID>',
    usage: 'Keeps a lease alive until interrupted',
    flags: [bool('once', 'renew the lease once and exit')],
  },
  'lease list': { argsUsage: '', usage: 'Lists all leases' },
  'lease revoke': { argsUsage: '<leaseID>', usage: 'Revokes a lease and deletes its keys' },
  'lease timetolive': {
    argsUsage: '<leaseID> [options]',
    usage: 'Shows the remaining TTL of a lease',
    flags: [bool('keys', 'list the keys attached to the lease')],
  },
  lock: {
    argsUsage: '<lockname> [-- exec-command arg1 arg2 ...]',
    usage: 'Holds a lock while a command runs, or until interrupted',
    flags: [
      flag(
        'int',
        '10',
        'ttl',
        'session TTL in seconds; the lock is released this long after its holder dies',
      ),
    ],
  },
  'make-mirror': {
    argsUsage: '[options] <destination>',
    usage: 'Copies keys to another cluster, then keeps copying changes',
    flags: [
      text('dest-cacert', 'CA bundle for verifying the destination'),
      text('dest-cert', 'client certificate for the destination'),
      flag('bool', 'true', 'dest-insecure-transport', 'connect to the destination without TLS'),
      text('dest-key', 'private key for --dest-cert'),
      text('dest-prefix', 'prefix that replaces --prefix in the destination'),
      bool('no-dest-prefix', 'remove --prefix from the keys in the destination'),
      text('prefix', 'copy only keys with this prefix'),
      int('rev', 'skip the initial copy, and copy changes starting at this revision'),
    ],
  },
  'member add': {
    argsUsage: '<memberName> [options]',
    usage: 'Adds a member to the cluster',
    flags: [bool('learner', 'add the member as a non-voting learner'), peerUrls],
  },
  'member list': {
    argsUsage: '',
    usage: 'Lists all members',
    description:
      'The simple format has these columns: ID, Status, Name, Peer Addrs, Client Addrs, Is ' +
      'Learner.',
  },
  'member promote': { argsUsage: '<memberID>', usage: 'Promotes a learner to a voting member' },
  'member remove': { argsUsage: '<memberID>', usage: 'Removes a member from the cluster' },
  'member update': {
    argsUsage: '<memberID> [options]',
    usage: 'Changes the peer URLs of a member',
    flags: [peerUrls],
  },
  'move-leader': {
    argsUsage: '<transferee-member-id>',
    usage: 'Transfers leadership to another member',
  },
  put: {
    argsUsage: '[options] <key> <value> (<value> can also be given from stdin)',
    usage: 'Writes a key',
    description: 'If the value starts with "-", put "--" in front of it: put <key> -- <value>',
    flags: [
      bool('ignore-lease', "keep the key's current lease"),
      bool('ignore-value', "keep the key's current value"),
      text('lease', 'ID of the lease to attach to the key', '0'),
      bool('prev-kv', 'print the previous key-value pair'),
    ],
  },
  'role add': { argsUsage: '<role name>', usage: 'Adds a role' },
  'role delete': { argsUsage: '<role name>', usage: 'Deletes a role' },
  'role get': { argsUsage: '<role name>', usage: 'Shows the permissions of a role' },
  'role grant-permission': {
    argsUsage: '[options] <role name> <permission type> <key> [endkey]',
    usage: 'Grants a role read, write or readwrite permission on keys',
    flags: rangeFlags,
  },
  'role list': { argsUsage: '', usage: 'Lists all roles' },
  'role revoke-permission': {
    argsUsage: '<role name> <key> [endkey]',
    usage: 'Revokes a permission from a role',
    flags: rangeFlags,
  },
  'snapshot restore': {
    argsUsage: '<filename> [options]',
    usage: 'Restores a snapshot into the data directory of a member of a new cluster',
    description:
      "Run it once for each member, with that member's name and peer URLs. Use the same " +
      '--initial-cluster and --initial-cluster-token for all members.',
    flags: [
      text(
        'bump-revision',
        'number to add to the revision, so that watches from the old cluster are canceled',
        '0',
      ),
      text('data-dir', 'data directory to create (default NAME.etcd)'),
      text('initial-advertise-peer-urls', 'peer URLs of this member', 'http://localhost:2380'),
      text('initial-cluster', 'names and peer URLs of all members (default: only this member)'),
      text(
        'initial-cluster-token',
        'token that makes the cluster and member IDs unique',
        'etcd-cluster',
      ),
      bool(
        'mark-compacted',
        'mark all earlier revisions as compacted; required with --bump-revision',
      ),
      text('name', 'name of this member', 'default'),
      bool(
        'skip-hash-check',
        'accept a file with a missing or wrong hash, such as member/snap/db of a real etcd',
      ),
      text('wal-dir', 'separate directory for the write-ahead log'),
    ],
  },
  'snapshot save': { argsUsage: '<filename>', usage: 'Saves a snapshot of one member to a file' },
  'snapshot status': {
    argsUsage: '<filename>',
    usage: 'Shows the hash, revision, key count and size of a snapshot file',
    description: 'The simple format has these columns: hash, revision, total keys, total size.',
  },
  txn: {
    argsUsage: '[options]',
    usage: 'Runs several requests as one conditional transaction',
    description:
      'Reads three sections from standard input: comparisons such as mod("key") > "3", ' +
      'requests to run if all comparisons are true, and requests to run otherwise. An ' +
      'empty line ends each section.',
    flags: [{ ...bool('interactive', 'prompt for each section'), short: 'i' }],
  },
  'user add': {
    argsUsage: '<user name or user:password> [options]',
    usage: 'Adds a user',
    flags: [
      passwordPrompt,
      text('new-user-password', 'password of the new user'),
      bool(
        'no-password',
        'create a user without a password, who authenticates by certificate only',
      ),
    ],
  },
  'user delete': { argsUsage: '<user name>', usage: 'Deletes a user' },
  'user get': {
    argsUsage: '<user name> [options]',
    usage: 'Lists the roles of a user',
    flags: [bool('detail', 'also show the permissions of each role')],
  },
  'user grant-role': { argsUsage: '<user name> <role name>', usage: 'Grants a role to a user' },
  'user list': { argsUsage: '', usage: 'Lists all users' },
  'user passwd': {
    argsUsage: '<user name> [options]',
    usage: 'Changes the password of a user',
    flags: [passwordPrompt],
  },
  'user revoke-role': { argsUsage: '<user name> <role name>', usage: 'Revokes a role from a user' },
  version: { argsUsage: '', usage: 'Prints the version of etcdctl' },
  watch: {
    argsUsage: '[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]',
    usage: 'Watches keys for changes, and optionally runs a command for each event',
    flags: [
      {
        ...bool('interactive', 'read commands such as "watch --prefix key" from standard input'),
        short: 'i',
      },
      bool('prefix', 'watch all keys with the given prefix'),
      bool('prev-kv', 'also print the previous key-value pair'),
      bool('progress-notify', 'print periodic progress notifications'),
      int('rev', 'start watching at this revision'),
    ],
  },
} as const satisfies Readonly<Record<string, Command>>;

export type CommandName = keyof typeof commands;

export const commandGroups: Readonly<Record<string, string>> = {
  alarm: 'Manages alarms',
  auth: 'Manages authentication',
  check: 'Checks the performance of a cluster',
  downgrade: 'Manages downgrades to an older version',
  endpoint: 'Queries individual endpoints',
  lease: 'Manages leases',
  member: 'Manages cluster members',
  role: 'Manages roles',
  snapshot: 'Manages snapshots',
  user: 'Manages users',
};

export function lookUpCommand(name: string): Command | undefined {
  return Object.hasOwn(commands, name) ? commands[name as CommandName] : undefined;
}

export function commandFlags(name: string): readonly Flag[] {
  return lookUpCommand(name)?.flags ?? [];
}

/** Whether the command runs without a server. */
export function isOffline(name: string): boolean {
  return ['snapshot restore', 'snapshot status', 'version'].includes(name);
}
