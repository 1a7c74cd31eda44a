// What a program has: its commands, and the flags that all of them take. etcdctl is one of two.
import { commands, groups } from './command-table.js';
import type { Command } from './command-table.js';
import type { Flag } from './flags.js';
import { freeGlobalFlags, globalFlags } from './global-flags.js';

export type CommandSet = {
  readonly program: string;
  readonly about: string;
  readonly commands: Readonly<Record<string, Command>>;
  /** First words of commands that have two. */
  readonly groups: Readonly<Record<string, string>>;
  readonly globalFlags: readonly Flag[];
};

export const etcdctl: CommandSet = {
  program: 'etcdctl',
  about: 'A command-line client for the etcd v3 API',
  commands,
  groups,
  globalFlags,
};

/** etcdctl while no API is chosen. */
export const freeEtcdctl: CommandSet = { ...etcdctl, globalFlags: freeGlobalFlags };
