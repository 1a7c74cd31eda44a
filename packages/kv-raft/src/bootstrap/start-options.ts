// The options for starting a member.
import type { Logger } from '@corral/kit';
import type { LogPackage, ServerContext } from '@corral/server-kit';
import type { ServerConfig } from '../config/config.js';
import type { MemberDirs } from '../disk/data-dir.js';
import type { Backend } from '../member/common/backend.js';

/** Transfers leadership, responds to in-flight requests within `graceMs`, and shuts the member down. */
export type StopMember = (options: { readonly graceMs: number }) => Promise<void>;

export type StartOptions = ServerContext & {
  readonly config: ServerConfig;
  /** Returns the logger for a package that has its own log level. By default, all packages use `logger`. */
  readonly loggerFor?: ((name: LogPackage) => Logger) | undefined;
  readonly setLogLevel: Backend['setLogLevel'];
  readonly pid: number;
  readonly commandLine: readonly string[];
  /** Called when all of the member's code is loaded, just before it applies its log. */
  readonly onLoaded?: (() => void) | undefined;
  /** Called once the member is running, even if it is still waiting for its peers. `stop` shuts it down. */
  readonly onRunning?: ((stop: StopMember) => void) | undefined;
  /** Called when the process must exit because the disk failed or the log is inconsistent. */
  readonly onFatal: (error: unknown) => void;
  /**
   * Called when this member is removed from the cluster. `dirs` holds the data directories that
   * were chosen at startup.
   */
  readonly onRemoved: (dirs: MemberDirs) => void;
};
