// What a member is started with.
import type { Logger } from '@corral/kit';
import type { LogPackage, ServerContext } from '@corral/server-kit';
import type { ServerConfig } from '../config/config.js';
import type { MemberFolders } from '../disk/data-dir.js';
import type { Backend } from '../member/backend.js';

/** Hands leadership over, answers what is in flight within `graceMs`, and ends. */
export type Stop = (options: { readonly graceMs: number }) => Promise<void>;

export type StartOptions = ServerContext & {
  readonly config: ServerConfig;
  /** For the parts that have levels of their own; default `logger` for all. */
  readonly loggerFor?: ((name: LogPackage) => Logger) | undefined;
  readonly setLogLevel: Backend['setLogLevel'];
  readonly pid: number;
  readonly commandLine: readonly string[];
  /** All code of a member is loaded, and it applies its log next. */
  readonly onLoaded?: (() => void) | undefined;
  /** The member runs, and can be ended while it waits for others. */
  readonly onRunning?: ((stop: Stop) => void) | undefined;
  /** The process has to end: the disk failed, or the log contradicts itself. */
  readonly onFatal: (error: unknown) => void;
  /** This member was removed from the cluster. Its data is in `dirs`, which the start chose. */
  readonly onRemoved: (folders: MemberFolders) => void;
};
