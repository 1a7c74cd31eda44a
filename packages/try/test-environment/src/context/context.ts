// What the command that uses this package provides: its environment, its output, and the parts that
// belong to the user interfaces.
import type { Progress, RequestFaultClient, RequestFaultSpec } from '@corral/cluster';
import type { Environment } from '@corral/cluster/internal';
import type { ClusterError, Hint } from '@corral/kit';

export type Context = {
  /** The working directory, against which relative paths are resolved. */
  readonly folder: string;
  readonly environment: Environment;
  /** Corral's state directory. */
  readonly home: string;
  /** Aborted by the first Ctrl-C. */
  readonly signal: AbortSignal;
  /** Sets the messages for Ctrl-C: the cleanup that it starts, and what to do if that is cut short. */
  readonly onLeave: (notice: { readonly undoing: string; readonly hint: Hint }) => void;
  readonly printErr: (text: string) => void;
  /** Prints an error that does not end the command. */
  readonly reportError: (error: ClusterError) => void;
  readonly createProgress: (title: string) => { on(event: Progress): void; close(): void };
  /** Serves the API of the dashboard at `page` on a second port, where `fail-next` controls `requests`. */
  readonly startFailNextServer: (options: {
    readonly page: string;
    readonly requests: Pick<RequestFaultClient, 'fail' | 'look' | 'forget'>;
    readonly kinds: readonly RequestFaultSpec['kind'][];
  }) => Promise<{ readonly url: string; close(): Promise<void> }>;
};
