// The commands of the v3 API, with their flags, as the parser and the help need them.
import { bool, flag, int, text } from './flags.js';
import type { Flag } from './flags.js';

export type Command = {
  /** The words behind the name, for people. */
  readonly words: string;
  readonly usage: string;
  readonly more?: string;
  readonly flags?: readonly Flag[];
};

const cluster = bool('cluster', 'ask all members that the cluster lists');
const peerUrls = text('peer-urls', 'peer URLs of the member, with commas between them');
const rights = [
  bool('from-key', 'all keys from this one on'),
  bool('prefix', 'all keys with this prefix'),
];
const passwordPrompt = flag(
  'bool',
  'true',
  'interactive',
  'ask for the password; with =false it is read from standard input',
);

export const commands = {
  'alarm disarm': { words: '', usage: 'Ends all alarms' },
  'alarm list': { words: '', usage: 'Lists all alarms' },
  'auth disable': { words: '', usage: 'Lets everybody do everything' },
  'auth enable': { words: '', usage: 'Lets users do what their roles allow' },
  'auth status': { words: '', usage: 'Tells whether users need to log in' },
  'check perf': {
    words: '[options]',
    usage: 'Writes for a minute, and judges how quickly that went',
    flags: [
      bool('auto-compact', 'compact the history afterwards'),
      bool('auto-defrag', 'defragment the endpoints afterwards'),
      text('load', 's, m, l or xl: 150, 1000, 8000 or 15000 writes a second', 's'),
      text('prefix', 'where the keys are written', '/etcdctl-check-perf/'),
    ],
  },
  compaction: {
    words: '[options] <revision>',
    usage: 'Drops the history before a revision',
    flags: [bool('physical', 'wait until the old revisions are gone')],
  },
  defrag: {
    words: '',
    usage: 'Gives back space that members do not use any more',
    flags: [cluster, text('data-dir', 'not supported: members are defragmented while they run')],
  },
  del: {
    words: '[options] <key> [range_end]',
    usage: 'Deletes a key, or the keys from one up to another',
    flags: [...rights, bool('prev-kv', 'print what is deleted')],
  },
  'downgrade cancel': { words: '', usage: 'Lets a cluster stay at its version' },
  'downgrade enable': {
    words: '<TARGET_VERSION>',
    usage: 'Lets members of an older version join, such as 3.5',
  },
  'downgrade validate': {
    words: '<TARGET_VERSION>',
    usage: 'Tells whether a cluster can go back to an older version',
  },
  elect: {
    words: '<election-name> [proposal]',
    usage: 'Takes part in an election, or watches it',
    flags: [{ ...bool('listen', 'print who leads, without taking part'), short: 'l' }],
  },
  'endpoint hashkv': {
    words: '',
    usage: 'Prints a hash of the keys that each endpoint has',
    flags: [cluster, int('rev', 'up to this revision')],
  },
  'endpoint health': {
    words: '',
    usage: 'Tells whether each endpoint serves clients',
    flags: [cluster],
  },
  'endpoint status': {
    words: '',
    usage: 'Prints the state of each endpoint',
    more: 'Simple lines have the columns of --write-out=table.',
    flags: [cluster],
  },
  get: {
    words: '[options] <key> [range_end]',
    usage: 'Reads a key, or the keys from one up to another',
    flags: [
      text('consistency', 'l (linearizable) or s (serializable)', 'l'),
      bool('count-only', 'count the keys; needs --write-out=fields or json'),
      ...rights,
      bool('keys-only', 'leave out the values'),
      int('limit', 'so many keys at most'),
      int('max-create-rev', 'keys that were made at this revision or before'),
      int('max-mod-rev', 'keys that were last changed at this revision or before'),
      int('min-create-rev', 'keys that were made at this revision or later'),
      int('min-mod-rev', 'keys that were last changed at this revision or later'),
      text('order', 'ASCEND or DESCEND'),
      bool('print-value-only', 'leave out the keys in the simple form'),
      int('rev', 'as it was at this revision'),
      text('sort-by', 'CREATE, KEY, MODIFY, VALUE or VERSION'),
    ],
  },
  'lease grant': { words: '<ttl>', usage: 'Makes a lease of so many seconds' },
  'lease keep-alive': {
    words: '[options] <leaseID>',
    usage: 'Renews a lease until it is interrupted',
    flags: [bool('once', 'a single time')],
  },
  'lease list': { words: '', usage: 'Lists all leases' },
  'lease revoke': { words: '<leaseID>', usage: 'Ends a lease, and deletes its keys' },
  'lease timetolive': {
    words: '<leaseID> [options]',
    usage: 'Tells how long a lease lives on',
    flags: [bool('keys', 'print its keys')],
  },
  lock: {
    words: '<lockname> [-- exec-command arg1 arg2 ...]',
    usage: 'Holds a lock while a program runs, or until it is interrupted',
    flags: [flag('int', '10', 'ttl', 'seconds after which others get the lock of one that died')],
  },
  'make-mirror': {
    words: '[options] <destination>',
    usage: 'Copies keys to another cluster, and all that changes from then on',
    flags: [
      text('dest-cacert', 'trust the destination by this file with CAs'),
      text('dest-cert', 'show this certificate to the destination'),
      flag('bool', 'true', 'dest-insecure-transport', 'speak to the destination without TLS'),
      text('dest-key', 'the private key of --dest-cert'),
      text('dest-prefix', 'takes the place of --prefix in the copies'),
      bool('no-dest-prefix', 'leave out --prefix in the copies'),
      text('prefix', 'keys with this prefix alone'),
      int('rev', 'begin with the changes from this revision on, and copy nothing before'),
    ],
  },
  'member add': {
    words: '<memberName> [options]',
    usage: 'Adds a member to the cluster',
    flags: [bool('learner', 'one that does not vote yet'), peerUrls],
  },
  'member list': {
    words: '',
    usage: 'Lists all members',
    more: 'Simple lines have: ID, Status, Name, Peer Addrs, Client Addrs, Is Learner.',
  },
  'member promote': { words: '<memberID>', usage: 'Lets a learner vote' },
  'member remove': { words: '<memberID>', usage: 'Removes a member from the cluster' },
  'member update': {
    words: '<memberID> [options]',
    usage: 'Gives a member other peer URLs',
    flags: [peerUrls],
  },
  'move-leader': {
    words: '<transferee-member-id>',
    usage: 'Makes another member the leader',
  },
  put: {
    words: '[options] <key> <value> (<value> can also be given from stdin)',
    usage: 'Writes a key',
    more: 'A value that begins with "-" needs "--" before it: put <key> -- <value>',
    flags: [
      bool('ignore-lease', 'keep the lease of the key'),
      bool('ignore-value', 'keep the value of the key'),
      text('lease', 'ID of the lease with which the key ends', '0'),
      bool('prev-kv', 'print what was there before'),
    ],
  },
  'role add': { words: '<role name>', usage: 'Adds a role' },
  'role delete': { words: '<role name>', usage: 'Deletes a role' },
  'role get': { words: '<role name>', usage: 'Prints what a role allows' },
  'role grant-permission': {
    words: '[options] <role name> <permission type> <key> [endkey]',
    usage: 'Lets a role read, write or readwrite keys',
    flags: rights,
  },
  'role list': { words: '', usage: 'Lists all roles' },
  'role revoke-permission': {
    words: '<role name> <key> [endkey]',
    usage: 'Takes a right from a role',
    flags: rights,
  },
  'snapshot restore': {
    words: '<filename> [options]',
    usage: 'Makes such a file the data folder of a member of a new cluster',
    more: 'Run it for each member, with the name and the peer URLs of that member, and the same cluster and token.',
    flags: [
      text('bump-revision', 'revisions to leave out, so that watches of old clients end', '0'),
      text('data-dir', 'the new data folder; without it NAME.etcd'),
      text('initial-advertise-peer-urls', 'peer URLs of this member', 'http://localhost:2380'),
      text('initial-cluster', 'names and peer URLs of all members; without it this one alone'),
      text('initial-cluster-token', 'makes the ids of the cluster its own', 'etcd-cluster'),
      bool('mark-compacted', 'needed with --bump-revision: all before it cannot be read'),
      text('name', 'the name of this member', 'default'),
      bool(
        'skip-hash-check',
        'take a file without a right hash, such as member/snap/db of a real etcd',
      ),
      text('wal-dir', 'a folder of its own for the log'),
    ],
  },
  'snapshot save': { words: '<filename>', usage: 'Saves the keys of one member as a file' },
  'snapshot status': {
    words: '<filename>',
    usage: 'Tells what such a file holds',
    more: 'Simple lines have: hash, revision, total keys, total size.',
  },
  txn: {
    words: '[options]',
    usage: 'Makes several changes as one, if conditions hold',
    more: 'Reads conditions like mod("key") > "3", then requests if they hold, then requests if they do not. An empty line ends each part.',
    flags: [{ ...bool('interactive', 'say what comes next'), short: 'i' }],
  },
  'user add': {
    words: '<user name or user:password> [options]',
    usage: 'Adds a user',
    flags: [
      passwordPrompt,
      text('new-user-password', 'the password'),
      bool('no-password', 'one who logs in by certificate alone'),
    ],
  },
  'user delete': { words: '<user name>', usage: 'Deletes a user' },
  'user get': {
    words: '<user name> [options]',
    usage: 'Lists the roles of a user',
    flags: [bool('detail', 'print what the roles allow')],
  },
  'user grant-role': { words: '<user name> <role name>', usage: 'Gives a role to a user' },
  'user list': { words: '', usage: 'Lists all users' },
  'user passwd': {
    words: '<user name> [options]',
    usage: 'Changes the password of a user',
    flags: [passwordPrompt],
  },
  'user revoke-role': { words: '<user name> <role name>', usage: 'Takes a role from a user' },
  version: { words: '', usage: 'Prints the version of etcdctl' },
  watch: {
    words: '[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]',
    usage: 'Prints changes, and runs a program for each',
    flags: [
      { ...bool('interactive', 'read lines like "watch --prefix key"'), short: 'i' },
      bool('prefix', 'all keys with this prefix'),
      bool('prev-kv', 'print what was there before'),
      bool('progress-notify', 'print now and then how far the watch is'),
      int('rev', 'begin with this revision'),
    ],
  },
} as const satisfies Readonly<Record<string, Command>>;

export type CommandName = keyof typeof commands;

export const groups: Readonly<Record<string, string>> = {
  alarm: 'Alarms',
  auth: 'Whether users need to log in',
  check: 'Judges a cluster',
  downgrade: 'Ways back to an older version',
  endpoint: 'Asks each endpoint for itself',
  lease: 'Leases',
  member: 'Members of the cluster',
  role: 'Roles of users',
  snapshot: 'The keys of a member as a file',
  user: 'Users',
};

export function commandOf(name: string): Command | undefined {
  return Object.hasOwn(commands, name) ? commands[name as CommandName] : undefined;
}

export function commandFlags(name: string): readonly Flag[] {
  return commandOf(name)?.flags ?? [];
}

/** Whether the command needs no server. */
export function isOffline(name: string): boolean {
  return ['snapshot restore', 'snapshot status', 'version'].includes(name);
}
