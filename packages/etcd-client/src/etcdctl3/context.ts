// The things that commands of the v3 API are given. Keys, values and what is printed of them are text
// with one character for each byte.
import type { BothAccounts } from '../both-apis/both-accounts.js';
import type { CallOptions } from '../client.js';
import type { Etcd3Caller } from '../v3/caller.js';
import type { Endpoint } from './connect.js';
import type { Display } from './display.js';
import type { Flags } from './flags.js';
import type { Io } from '../command-line/io.js';

export type Context = Display & {
  readonly io: Io;
  readonly flags: Flags;
  readonly words: readonly string[];
  /** How many of the words stood before `--`; undefined without it. */
  readonly wordsBeforeDashes: number | undefined;
  readonly endpoints: readonly Endpoint[];
  /** Corral has set the endpoints, so a command that needs one particular member finds it. */
  readonly choosesMember: boolean;
  /** For commands on users, roles and authentication, while no API is chosen. */
  readonly both: BothAccounts | undefined;
  readonly caller: Etcd3Caller;
  /** For one endpoint alone. */
  readonly callerAt: (endpoint: Endpoint) => Etcd3Caller;
  /** The time for a short command. */
  readonly limits: CallOptions;
};
