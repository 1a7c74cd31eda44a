// The context that v3 commands receive. Keys, values and printed output are byte strings, with one
// character per byte.
import type { DualApiAccounts } from '../../both-apis/dual-api-accounts.js';
import type { CallOptions } from '../../sender.js';
import type { Etcd3Caller } from '../../v3/caller.js';
import type { Endpoint } from './connection-settings.js';
import type { Printer } from './printer.js';
import type { Flags } from './flags.js';
import type { Io } from '../../command-line/io.js';

export type CommandContext = Printer & {
  readonly io: Io;
  readonly flags: Flags;
  readonly args: readonly string[];
  /** The number of arguments before `--`, or undefined if there is no `--`. */
  readonly argsLenAtDash: number | undefined;
  readonly endpoints: readonly Endpoint[];
  /**
   * True if the endpoints come from Corral and not from the user. A command that must run on a
   * specific member may then pick that member itself.
   */
  readonly hasCorralEndpoints: boolean;
  /** Applies user, role and auth commands to both APIs. Undefined for other commands, and if ETCDCTL_API is set. */
  readonly bothApis: DualApiAccounts | undefined;
  readonly caller: Etcd3Caller;
  readonly callerForEndpoint: (endpoint: Endpoint) => Etcd3Caller;
  /**
   * The options for each call, which hold the abort signal. They have no timeout, because
   * `Etcd3Caller` applies --command-timeout itself.
   */
  readonly callOptions: CallOptions;
};
