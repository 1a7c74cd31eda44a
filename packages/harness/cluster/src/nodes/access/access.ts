// The interfaces for user access to a node (commands, shells, files and logs), independent of its
// runtime. `corral exec|shell|ssh|cp|logs|env` use only these interfaces.
import type { Readable, Writable } from 'node:stream';
import type { ClusterState } from '../../model/state/cluster-state.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus } from '../../model/status/status.js';
import type { LogLine } from './log-lines.js';

/**
 * The standard streams for a program that runs on a node. If they are connected to a terminal, the
 * program gets a terminal too.
 */
export type Stdio = {
  /** Undefined means no input, as with `</dev/null`. */
  readonly stdin: Readable | undefined;
  readonly stdout: Writable;
  readonly stderr: Writable;
  /**
   * Subscribes to the caller's signals that should be forwarded to the program. Returns a function
   * that unsubscribes.
   */
  readonly onSignal?: ((listener: (signal: NodeJS.Signals) => void) => () => void) | undefined;
};

export type RunOptions = {
  /**
   * Runs the program with the node's environment, but with the host's files in place of the node's,
   * and without a check or a warning. Container nodes reject it with ClusterError E_USAGE.
   */
  readonly host?: boolean | undefined;
};

export type TailOptions = {
  readonly count: number;
  /** If set, only the lines that match this filter count toward `count`. */
  readonly fits?: ((line: Pick<LogLine, 'text' | 'time'>) => boolean) | undefined;
};

export type LogQuery = {
  /** The unit name with its suffix, such as `etcd2.service`. */
  readonly unit: string;
  /** An ISO 8601 time. The source may omit older lines. */
  readonly since?: string | undefined;
  /** Limits the initial read to the end of the log. The source may omit the lines before it. */
  readonly last?: TailOptions | undefined;
  /** Whether the caller will keep calling `more` to receive new lines. */
  readonly follow: boolean;
};

/** Reads the log of one unit on one node incrementally. */
export interface LogSource {
  /** Whether the log existed at any read so far. */
  readonly seen: boolean;
  /**
   * Returns the next batch of complete lines, oldest first. Batches are limited in size, so that
   * they fit in memory. An empty batch means that the reader has caught up. Even a constantly
   * growing log yields one, and the next call then returns the lines written in the meantime.
   */
  next(): Promise<readonly LogLine[]>;
  /** Returns all complete lines written since the last call, without a size limit. */
  more(): Promise<readonly LogLine[]>;
  /**
   * Returns the last line if it has no newline. The program may still be writing that line, or may
   * never finish it.
   */
  remainder(): readonly LogLine[];
  close(): void;
}

export type FileKind = 'file' | 'folder' | 'link' | 'other';

/** Access to the files of a node or of the host. Paths are absolute, and are interpreted as by cp(1). */
export interface FileAccess {
  /** The prefix of paths in messages: "n1:" for a node, or empty for the host. */
  readonly prefix: string;
  /** Returns undefined if the file does not exist. With `follow`, a symlink is resolved first. */
  kindOf(path: string, options: { readonly follow: boolean }): Promise<FileKind | undefined>;
  /**
   * Returns a tar archive of `name` in `dir`, or of the contents of `dir` if `name` is `.`.
   * Symlinks are not followed. The stream fails with ClusterError E_FAILED if a file cannot be
   * read.
   */
  pack(dir: string, name: string): Promise<Readable>;
  /** Extracts a tar archive into `dir`, which is created if needed. Preserves modes, but not owners. */
  unpack(dir: string, archive: Readable): Promise<void>;
}

export type SshTarget = {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** The cluster's private key, which is offered in addition to the user's keys. */
  readonly identityFile: string | undefined;
  readonly knownHostsFile: string;
  /** The name under which the node's host key is stored in `knownHostsFile`. */
  readonly alias: string;
};

/** The options for opening access to one node. `environment` holds the caller's environment variables. */
export type AccessOptions = {
  readonly state: ClusterState;
  readonly plan: ClusterPlan;
  readonly node: NodeStatus;
  readonly environment: Environment;
};

export interface NodeAccess {
  readonly node: string;
  readonly files: FileAccess;
  /** The path or command that shows the node's logs, for use in messages. */
  readonly logPlace: string;
  /**
   * Runs a program on the node, in a terminal if `stdio` is one. Returns its exit code, or 128 plus
   * the signal number if it was killed, as shells do. Throws ClusterError E_FAILED if the node is
   * down, and E_PROGRAM_MISSING or E_PROGRAM_UNFIT if the program cannot be run.
   *
   * If a process node cannot show its own files to the program, a warning is written to stderr,
   * and a command that names one of those files throws ClusterError E_HOST_FILES.
   */
  run(args: readonly string[], stdio: Stdio, options?: RunOptions): Promise<number>;
  /** Runs a login shell and returns its exit code. Throws like `run`. */
  shell(stdio: Stdio, options?: RunOptions): Promise<number>;
  loggedUnits(): Promise<readonly string[]>;
  log(query: LogQuery): LogSource;
  /** Returns the last `count` lines of a unit's log, oldest first, or no lines if the unit has no log. */
  lastLines(unit: string, count: number): Promise<readonly string[]>;
  /** Throws ClusterError E_NODE_LACKS if the node offers no ssh. */
  ssh(): Promise<SshTarget>;
  /**
   * Returns the DOCKER_HOST value for the Docker daemon inside the node. Throws ClusterError
   * E_NODE_LACKS if there is none.
   */
  dockerHost(): Promise<string>;
}
