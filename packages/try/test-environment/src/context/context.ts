// Defines what this package needs from the CLI command that calls it: the environment, functions for output,
// and services of the user interfaces.
import type { Environment, Progress, RequestFaultClient, RequestFaultSpec } from '@corral/cluster';
import type { ClusterError, Hint } from '@corral/kit';

export type Context = {
  /** The working directory, against which relative paths are resolved. */
  readonly folder: string;
  readonly environment: Environment;
  /** Corral's state directory. */
  readonly home: string;
  /** Aborted by the first Ctrl-C. */
  readonly signal: AbortSignal;
  /**
   * Sets the messages to print on Ctrl-C. `undoing` describes the cleanup that starts, and `hint` says what to
   * do if the cleanup is interrupted too.
   */
  readonly onLeave: (notice: { readonly undoing: string; readonly hint: Hint }) => void;
  readonly printErr: (text: string) => void;
  /** Prints an error that does not end the command. */
  readonly reportError: (error: ClusterError) => void;
  readonly createProgress: (title: string) => { on(event: Progress): void; close(): void };
  /**
   * Serves the dashboard's API on a second port. `page` is the dashboard's URL. On the new port, the
   * `fail-next` route injects its faults through `requests`.
   */
  readonly startFailNextServer: (options: {
    readonly page: string;
    readonly requests: Pick<RequestFaultClient, 'fail' | 'look' | 'forget'>;
    readonly kinds: readonly RequestFaultSpec['kind'][];
  }) => Promise<{ readonly url: string; close(): Promise<void> }>;
};
