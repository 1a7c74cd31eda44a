// The etcdutl commands and their flags. Both the parser and the help output use this table.
import type { CommandSet } from '../etcdctl3/cli/command-set.js';
import { commandFlags } from '../etcdctl3/cli/command-table.js';
import type { Command } from '../etcdctl3/cli/command-table.js';
import { bool, int, text } from '../etcdctl3/cli/flags.js';

const commands = {
  defrag: {
    argsUsage: '--data-dir <directory>',
    usage: 'Releases unused space in the data directory of a stopped member',
    flags: [text('data-dir', 'data directory (required)')],
  },
  hashkv: {
    argsUsage: '<filename>',
    usage: 'Prints the hash of the key-value history in a snapshot',
    description:
      'Real etcd computes the same hash for these keys. The simple format has these ' +
      'columns: hash, hash revision, compact revision.',
    flags: [int('rev', 'hash up to this revision (0 = latest)')],
  },
  migrate: {
    argsUsage: '--data-dir <directory> --target-version <X.Y>',
    usage: 'Migrates a data directory to another version of etcd',
    flags: [
      text('data-dir', 'data directory (required)'),
      bool('force', 'continue after a failure'),
      text('target-version', 'etcd version to migrate to, such as 3.6 (required)'),
    ],
  },
  'snapshot restore': {
    argsUsage: '<filename> --data-dir <directory> [options]',
    usage: 'Restores a snapshot into the data directory of a member of a new cluster',
    description:
      "Run it once for each member, with that member's name and peer URLs. Use the same " +
      '--initial-cluster and --initial-cluster-token for all members.',
    flags: [
      ...commandFlags('snapshot restore'),
      int('initial-memory-map-size', 'ignored by Corral'),
    ],
  },
  'snapshot status': {
    argsUsage: '<filename>',
    usage: 'Shows the hash, revision, key count, size and version of a snapshot file',
    description:
      'The simple format has these columns: hash, revision, total keys, total size, version.',
  },
  version: { argsUsage: '', usage: 'Prints the version of etcdutl' },
} as const satisfies Readonly<Record<string, Command>>;

export type CommandName = keyof typeof commands;

export const etcdutl: CommandSet & { readonly commands: typeof commands } = {
  program: 'etcdutl',
  description: 'Operates on etcd data files, without a running server',
  commands,
  groups: { snapshot: 'Manages snapshots' },
  globalFlags: [
    { ...text('write-out', 'output format: simple, fields, json or table', 'simple'), short: 'w' },
  ],
};
