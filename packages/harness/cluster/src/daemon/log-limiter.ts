// Limits the size of the daemon's log and of the logs of process nodes, by dropping the oldest lines.
// Programs write to their logs directly, so that a noisy one cannot slow down the daemon, which
// relays the links between nodes. A log therefore exceeds its limit until the next check. Each check also
// records when the nodes' logs were written, which gives a time to the lines without a timestamp.
import { lstatSync, readlinkSync, rmSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  RotatedLog,
  errorMessage,
  listPids,
  recordUnknownWriteTime,
  recordWriteTime,
  rotateLog,
  toLogFiles,
  tryOrUndefined,
} from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { ClusterState } from '../model/state/cluster-state.js';
import { listEntries } from '../model/state/state-files.js';
import { DirChanges } from './dir-changes.js';

type LogLimits = {
  /** A log that exceeds this limit is cut to half of it. */
  readonly logBytes: number;
  readonly nodeBytes: number;
  readonly logsPerNode: number;
};

type LogLimiterOptions = {
  readonly state: ClusterState;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits?: LogLimits;
};

type LogSize = { readonly path: string; readonly bytes: number; readonly modifiedAt: number };

const mebibyte = 1024 * 1024;
const defaultLimits: LogLimits = {
  logBytes: 16 * mebibyte,
  nodeBytes: 64 * mebibyte,
  logsPerNode: 500,
};
const idleIntervalMs = 200;
/**
 * The time until the next check after a log was rotated. It is short, because a program can write a gigabyte
 * per second.
 */
const busyIntervalMs = 40;
/** Finding the logs that are in use takes a scan of all processes, so it is done at most this often. */
const removalIntervalMs = 10_000;

/** Checks the logs until it is closed. Only the daemon that holds the cluster's lock may create one. */
export class LogLimiter {
  readonly #options: LogLimiterOptions;
  readonly #limits: LogLimits;
  readonly #nextRemovalAt = new Map<string, number>();
  readonly #changes = new DirChanges(() => this.#schedule());
  /** For each directory, the state of its logs when their write times were last recorded. */
  readonly #recordedLogs = new Map<string, ReadonlyMap<string, LogSize>>();
  /** Undefined while nothing changes, so that an idle cluster costs no checks. */
  #timer: Timer | undefined;
  #hasRotated = false;
  /** The files and directories that failed in the last check. An error is logged only the first time. */
  #failedPaths = new Set<string>();
  #previouslyFailedPaths = new Set<string>();

  constructor(options: LogLimiterOptions) {
    this.#options = options;
    this.#limits = options.limits ?? defaultLimits;
    // Logs from an earlier release have no write times. Without this, their old lines would count as new.
    for (const dir of tryOrUndefined(() => options.state.listNodeLogDirs()) ?? [])
      tryOrUndefined(() => listLogs(dir).forEach(({ path }) => recordUnknownWriteTime(path)));
    this.#schedule();
  }

  /**
   * Stops the periodic checks, and limits the logs one last time, because nothing trims the logs of a stopped
   * cluster.
   */
  close(): void {
    this.#check(() => true);
    this.#changes.close();
    this.#timer?.cancel();
  }

  #schedule(): void {
    const intervalMs = this.#hasRotated ? busyIntervalMs : idleIntervalMs;
    this.#timer ??= this.#options.clock.setTimer(intervalMs, () => this.#checkChanged());
  }

  /** Checks again after any change, because a directory that cannot be watched always counts as changed. */
  #checkChanged(): void {
    const { state } = this.#options;
    let changeCount = 0;
    const take = (dir: string): boolean => {
      const hasChanged = this.#changes.take(dir) || this.#previouslyFailedPaths.size > 0;
      if (hasChanged) changeCount += 1;
      return hasChanged;
    };
    // These directories change when the daemon logs, and when a node is added.
    take(state.dir);
    take(join(state.dir, 'nodes'));
    this.#check(take);
    this.#timer = undefined;
    if (changeCount > 0 || this.#failedPaths.size > 0) this.#schedule();
  }

  #check(needsCheck: (dir: string) => boolean): void {
    const { state } = this.#options;
    this.#hasRotated = false;
    this.#previouslyFailedPaths = this.#failedPaths;
    this.#failedPaths = new Set();
    this.#tryOrWarn(state.dir, () => {
      this.#limitBytes(measureLog(state.daemonLog));
      for (const dir of state.listNodeLogDirs().filter(needsCheck))
        this.#tryOrWarn(dir, () => this.#limitNode(dir));
    });
  }

  #limitNode(dir: string): void {
    const logs = listLogs(dir);
    this.#recordWriteTimes(dir, logs);
    this.#limitBytes(logs);
    const now = this.#options.clock.now();
    if (logs.length <= this.#limits.logsPerNode) return;
    // Keep checking this directory. A log becomes removable when its program exits, which causes no file
    // system event.
    this.#changes.markChanged(dir);
    if (now < (this.#nextRemovalAt.get(dir) ?? now)) return;
    this.#nextRemovalAt.set(dir, now + removalIntervalMs);
    removeOldestUnused(logs, logs.length - this.#limits.logsPerNode);
  }

  #recordWriteTimes(dir: string, logs: readonly LogSize[]): void {
    const previous = this.#recordedLogs.get(dir);
    const recorded = new Map<string, LogSize>();
    for (const log of logs) {
      const record = (): void => {
        if (!isDeepStrictEqual(log, previous?.get(log.path))) recordWriteTime(log.path);
        recorded.set(log.path, log);
      };
      this.#tryOrWarn(toLogFiles(log.path).index, record, 'record the times of log lines');
    }
    this.#recordedLogs.set(dir, recorded);
  }

  #limitBytes(logs: readonly LogSize[]): void {
    const bytesMax = findBytesMax(logs, this.#limits);
    for (const { path } of logs.filter(({ bytes }) => bytes > bytesMax)) {
      this.#tryOrWarn(path, () => {
        rotateLog(path, Math.floor(bytesMax / 2));
        this.#hasRotated = true;
      });
    }
  }

  #tryOrWarn(path: string, action: () => void, purpose = 'limit the size of logs'): void {
    try {
      action();
    } catch (error) {
      this.#failedPaths.add(path);
      if (this.#previouslyFailedPaths.has(path)) return;
      const fields = { path, error: errorMessage(error) };
      this.#options.logger.warn(`cannot ${purpose}; will retry`, fields);
    }
  }
}

function listLogs(dir: string): readonly LogSize[] {
  const names = listEntries(dir).filter((name) => name.endsWith('.log'));
  return names.flatMap((name) => measureLog(join(dir, name)));
}

/** Returns the size of a log, including its rotated part. Returns an empty list unless `path` is a regular file. */
function measureLog(path: string): readonly LogSize[] {
  const current = lstatSync(path, { throwIfNoEntry: false });
  if (current?.isFile() !== true) return [];
  const old = lstatSync(toLogFiles(path).old, { throwIfNoEntry: false });
  const bytes = measureWithoutHole(path, current) + (old?.size ?? 0);
  return [{ path, bytes, modifiedAt: current.mtimeMs }];
}

/**
 * Returns the size of a log file, without the hole that a rotation can leave in it (see log-hole.ts). Counting
 * only the allocated blocks would underestimate the size on a file system that compresses.
 */
function measureWithoutHole(path: string, { size, blocks }: Stats): number {
  const diskBytes = blocks * 512;
  const log = diskBytes < size ? tryOrUndefined(() => RotatedLog.open(path)) : undefined;
  if (log === undefined) return size;
  log.close();
  return Math.max(diskBytes, log.end - log.currentStart);
}

/**
 * Returns the size limit for each of a node's logs. The small logs are kept whole, and the large logs share
 * the rest of `nodeBytes` equally, so that a noisy unit does not displace the lines of a quiet unit.
 */
function findBytesMax(logs: readonly LogSize[], { logBytes, nodeBytes }: LogLimits): number {
  const sizes = logs.map(({ bytes }) => Math.min(bytes, logBytes)).sort((a, b) => a - b);
  let remainingBytes = nodeBytes;
  for (const [i, bytes] of sizes.entries()) {
    const share = remainingBytes / (sizes.length - i);
    if (bytes > share) return share;
    remainingBytes -= bytes;
  }
  return logBytes;
}

/**
 * Removes up to `count` logs, oldest first. Keeps the logs of running programs, because a deleted file that
 * is still open would grow unnoticed.
 */
function removeOldestUnused(logs: readonly LogSize[], count: number): void {
  const outputs = listPids().flatMap((pid) => [`/proc/${pid}/fd/1`, `/proc/${pid}/fd/2`]);
  const openPaths = new Set(outputs.map((link) => tryOrUndefined(() => readlinkSync(link))));
  const unused = logs.filter(({ path }) => !openPaths.has(path));
  for (const { path } of unused.sort((a, b) => a.modifiedAt - b.modifiedAt).slice(0, count)) {
    const { current, old, index, temporary } = toLogFiles(path);
    for (const file of [temporary, index, old, current]) rmSync(file, { force: true });
  }
}
