// All etcdctl commands with their arguments and flags. Both the parser and the help output use this
// table. The names and texts match the original etcdctl (etcd 2.3 documentation and
// `etcdctl help`).

export type Flag = {
  /** The full name, followed by its short forms. */
  readonly names: readonly string[];
  /**
   * Describes the flag's value. Absent for a boolean flag.
   * - `text` is the placeholder that help shows.
   * - `defaultValue` is the default that help shows.
   * - `many` makes the flag repeatable.
   */
  readonly value?: { readonly text: string; readonly defaultValue?: string; readonly many?: true };
  readonly usage: string;
};

export type Command = {
  readonly usage: string;
  /** The positional arguments, as help shows them. */
  readonly argsUsage: string;
  readonly description?: string;
  readonly flags?: readonly Flag[];
};

const stringValue = { text: 'value' } as const;
const numberValue = { text: 'value', defaultValue: '0' } as const;
const repeatedValue = { text: 'value', many: true } as const;

function flag(names: string | readonly string[], usage: string, valueSpec?: Flag['value']): Flag {
  const nameList = typeof names === 'string' ? [names] : names;
  return valueSpec === undefined
    ? { names: nameList, usage }
    : { names: nameList, usage, value: valueSpec };
}

const ttl = flag('ttl', 'key time-to-live in seconds', numberValue);
const sort = flag('sort', 'returns result in sorted order');
const afterIndex = flag('after-index', 'watch after the given index', numberValue);
const roles = flag('roles', 'List of roles to grant or revoke', repeatedValue);
const quorum = flag(['quorum', 'q'], 'require quorum for get request');

export const globalFlags: readonly Flag[] = [
  flag('debug', 'output cURL commands which can be used to reproduce the request'),
  flag('no-sync', "don't synchronize cluster information before sending request"),
  flag(['output', 'o'], 'output response in the given format (simple, `extended` or `json`)', {
    text: 'simple',
    defaultValue: '"simple"',
  }),
  flag(
    ['discovery-srv', 'D'],
    'domain name to query for SRV records describing cluster endpoints',
    stringValue,
  ),
  flag(
    'insecure-discovery',
    'accept insecure SRV records describing cluster endpoints (they are always accepted)',
  ),
  flag(['peers', 'C'], 'DEPRECATED - "--endpoints" should be used instead', stringValue),
  flag('endpoint', 'DEPRECATED - "--endpoints" should be used instead', stringValue),
  flag('endpoints', 'a comma-delimited list of machine addresses in the cluster', {
    text: 'value',
    defaultValue: '"http://127.0.0.1:2379,http://127.0.0.1:4001"',
  }),
  flag('cert-file', 'identify HTTPS client using this SSL certificate file', stringValue),
  flag('key-file', 'identify HTTPS client using this SSL key file', stringValue),
  flag('ca-file', 'verify certificates of HTTPS-enabled servers using this CA bundle', stringValue),
  flag(
    ['username', 'u'],
    'provide username[:password] and prompt if password is not supplied.',
    stringValue,
  ),
  flag('timeout', 'connection timeout per request', { text: 'value', defaultValue: '2s' }),
  flag('total-timeout', 'timeout for the command execution (except watch)', {
    text: 'value',
    defaultValue: '5s',
  }),
  flag(['help', 'h'], 'show help'),
  flag(['version', 'v'], 'print the version'),
];

/** Command groups, which only work with a subcommand. */
export const commandGroups: Readonly<Record<string, string>> = {
  member: 'member add, remove and list subcommands',
  user: 'user add, grant and revoke subcommands',
  role: 'role add, grant and revoke subcommands',
  auth: 'overall auth controls',
};

/** The commands, in the order in which help lists them. */
export const commands: Readonly<Record<string, Command>> = {
  backup: {
    usage: 'backup an etcd directory',
    argsUsage: ' ',
    flags: [
      flag('data-dir', 'Path to the etcd data dir', stringValue),
      flag('wal-dir', 'Path to the etcd wal dir', stringValue),
      flag('backup-dir', 'Path to the backup dir', stringValue),
      flag('backup-wal-dir', 'Path to the backup wal dir', stringValue),
    ],
  },
  'cluster-health': {
    usage: 'check the health of the etcd cluster',
    argsUsage: ' ',
    flags: [flag(['forever', 'f'], 'forever check the health every 10 second until CTRL+C')],
  },
  mk: {
    usage: 'make a new key with a given value',
    argsUsage: '<key> <value>',
    flags: [flag('in-order', 'create in-order key under directory <key>'), ttl],
  },
  mkdir: { usage: 'make a new directory', argsUsage: '<key>', flags: [ttl] },
  rm: {
    usage: 'remove a key or a directory',
    argsUsage: '<key>',
    flags: [
      flag('dir', 'removes the key if it is an empty directory or a key-value pair'),
      flag(['recursive', 'r'], 'removes the key and all child keys(if it is a directory)'),
      flag('with-value', 'previous value', stringValue),
      flag('with-index', 'previous index', numberValue),
    ],
  },
  rmdir: {
    usage: 'removes the key if it is an empty directory or a key-value pair',
    argsUsage: '<key>',
  },
  get: { usage: 'retrieve the value of a key', argsUsage: '<key>', flags: [sort, quorum] },
  ls: {
    usage: 'retrieve a directory',
    argsUsage: '[key]',
    flags: [
      sort,
      flag(['recursive', 'r'], 'returns all key names recursively for the given path'),
      flag('p', 'append slash (/) to directories'),
      quorum,
    ],
  },
  set: {
    usage: 'set the value of a key',
    argsUsage: '<key> <value>',
    description:
      'Set sets the value of a key.\n\n' +
      "   When <value> begins with '-', <value> is interpreted as a flag.\n" +
      "   Insert '--' for workaround:\n\n" +
      '   $ set -- <key> <value>',
    flags: [
      ttl,
      flag('swap-with-value', 'previous value', stringValue),
      flag('swap-with-index', 'previous index', numberValue),
    ],
  },
  setdir: {
    usage: 'create a new directory or update an existing directory TTL',
    argsUsage: '<key>',
    flags: [ttl],
  },
  update: {
    usage: 'update an existing key with a given value',
    argsUsage: '<key> <value>',
    flags: [ttl],
  },
  updatedir: { usage: 'update an existing directory', argsUsage: '<key> <value>', flags: [ttl] },
  watch: {
    usage: 'watch a key for changes',
    argsUsage: '<key>',
    flags: [
      flag(['forever', 'f'], 'forever watch a key until CTRL+C'),
      afterIndex,
      flag(['recursive', 'r'], 'returns all values for key and child keys'),
    ],
  },
  'exec-watch': {
    usage: 'watch a key for changes and exec an executable',
    argsUsage: '<key> <command> [args...]',
    flags: [afterIndex, flag(['recursive', 'r'], 'watch all values for key and child keys')],
  },
  'member list': { usage: 'enumerate existing cluster members', argsUsage: ' ' },
  'member add': { usage: 'add a new member to the etcd cluster', argsUsage: '<name> <peerURL>' },
  'member remove': {
    usage: 'remove an existing member from the etcd cluster',
    argsUsage: '<memberID>',
  },
  'member update': {
    usage: 'update an existing member in the etcd cluster',
    argsUsage: '<memberID> <peerURLs>',
  },
  import: {
    usage: 'import a snapshot to a cluster',
    argsUsage: ' ',
    flags: [
      flag('snap', 'Path to the vaild etcd 0.4.x snapshot.', stringValue),
      flag('hidden', 'Hidden key spaces to import from snapshot', repeatedValue),
      flag('c', 'Number of concurrent clients to import the data', {
        text: 'value',
        defaultValue: '10',
      }),
    ],
  },
  'user add': { usage: 'add a new user for the etcd cluster', argsUsage: '<user>' },
  'user get': { usage: 'get details for a user', argsUsage: '<user>' },
  'user list': { usage: 'list all current users', argsUsage: '<user>' },
  'user remove': { usage: 'remove a user for the etcd cluster', argsUsage: '<user>' },
  'user grant': { usage: 'grant roles to an etcd user', argsUsage: '<user>', flags: [roles] },
  'user revoke': { usage: 'revoke roles for an etcd user', argsUsage: '<user>', flags: [roles] },
  'user passwd': { usage: 'change password for a user', argsUsage: '<user>' },
  'role add': { usage: 'add a new role for the etcd cluster', argsUsage: '<role> ' },
  'role get': { usage: 'get details for a role', argsUsage: '<role>' },
  'role list': { usage: 'list all roles', argsUsage: ' ' },
  'role remove': { usage: 'remove a role from the etcd cluster', argsUsage: '<role>' },
  'role grant': {
    usage: 'grant path matches to an etcd role',
    argsUsage: '<role>',
    flags: [
      flag('path', 'Path granted for the role to access', stringValue),
      flag('read', 'Grant read-only access'),
      flag('write', 'Grant write-only access'),
      flag(['readwrite', 'rw'], 'Grant read-write access'),
    ],
  },
  'role revoke': {
    usage: 'revoke path matches for an etcd role',
    argsUsage: '<role>',
    flags: [
      flag('path', 'Path revoked for the role to access', stringValue),
      flag('read', 'Revoke read access'),
      flag('write', 'Revoke write access'),
      flag(['readwrite', 'rw'], 'Revoke read-write access'),
    ],
  },
  'auth enable': { usage: 'enable auth access controls', argsUsage: ' ' },
  'auth disable': { usage: 'disable auth access controls', argsUsage: ' ' },
};
