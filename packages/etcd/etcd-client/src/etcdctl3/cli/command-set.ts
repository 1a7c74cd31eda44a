// A command set lists a program's commands and global flags. This file defines the set for etcdctl.
// etcdutl has its own.
import { commands, commandGroups } from './command-table.js';
import type { Command } from './command-table.js';
import type { Flag } from './flags.js';
import { dualApiGlobalFlags, globalFlags } from './global-flags.js';

export type CommandSet = {
  readonly program: string;
  readonly description: string;
  readonly commands: Readonly<Record<string, Command>>;
  /** The first words of two-word commands, with their descriptions. */
  readonly groups: Readonly<Record<string, string>>;
  readonly globalFlags: readonly Flag[];
};

export const etcdctl: CommandSet = {
  program: 'etcdctl',
  description: 'A command-line client for the etcd v3 API',
  commands,
  groups: commandGroups,
  globalFlags,
};

/** The command set of etcdctl while ETCDCTL_API is unset. */
export const dualApiEtcdctl: CommandSet = { ...etcdctl, globalFlags: dualApiGlobalFlags };
