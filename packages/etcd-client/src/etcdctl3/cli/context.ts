// The context that v3 commands receive. Keys, values and printed output are byte strings, with one
// character per byte.
import type { BothAccounts } from '../../both-apis/both-accounts.js';
import type { CallOptions } from '../../sender.js';
import type { Etcd3Caller } from '../../v3/caller.js';
import type { Endpoint } from './connection-settings.js';
import type { Display } from './display.js';
import type { Flags } from './flags.js';
import type { Io } from '../../command-line/io.js';

export type Context = Display & {
  readonly io: Io;
  readonly flags: Flags;
  readonly args: readonly string[];
  /** The number of arguments before `--`, or undefined if there is no `--`. */
  readonly argsLenAtDash: number | undefined;
  readonly endpoints: readonly Endpoint[];
  /** True if Corral set the endpoints. A command that needs a specific member then finds that member itself. */
  readonly mayChooseMember: boolean;
  /** Set for user, role and auth commands while ETCDCTL_API is unset. */
  readonly both: BothAccounts | undefined;
  readonly caller: Etcd3Caller;
  /** Returns a caller that uses only the given endpoint. */
  readonly callerForEndpoint: (endpoint: Endpoint) => Etcd3Caller;
  /** The signal and timeout for a short-running command. */
  readonly callOptions: CallOptions;
};
