// Unix sockets on a system without abstract sockets. A socket file cannot be a daemon's lock: it outlives a killed
// daemon, and BSD refuses connections to a live socket with a full backlog just as to a stale one.
//
// The lock is a directory with one entry, named after the holder. A daemon takes it by renaming its own directory
// over it, which succeeds only while the lock is missing or empty. Anyone may remove a dead holder's entry, because
// no other holder has that name.
import { createHash } from 'node:crypto';
import {
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  rmdirSync,
  statSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError } from '../errors/cluster-error.js';
import { systemErrorCode } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { currentUserId } from '../machine/identity.js';
import { canonicalPath } from './canonical-path.js';
import { identify, isAnyRunning } from './liveness.js';
import type { DaemonLock, ProcessIdentity, SocketPath, UnixSockets } from './operating-system.js';
import { portableProcesses } from './portable-processes.js';
import { createPrivateSocketPath, ensurePrivateDirectory } from './private-directory.js';

type Holder = ProcessIdentity & { readonly entry: string };

const pathBytesMax = 103;

export const portableUnixSockets: UnixSockets = { daemonLock, shortenPath };

function daemonLock(dir: string): DaemonLock {
  requireOwnership(dir);
  const hash = createHash('sha256').update(canonicalPath(dir)).digest('hex').slice(0, 32);
  const basePath = join(ensurePrivateDirectory(), hash);
  const [socketPath, lockDir] = [`${basePath}.socket`, `${basePath}.lock`];
  return {
    socketPath,
    acquire: () => acquire(lockDir, socketPath),
    findUnreachableHolder: () => listHolders(lockDir).find(isRunning)?.pid,
    // Assume that the lock's holder is the listener, because no other user can listen in the private directory.
    verifyListener: () => listHolders(lockDir).find(isRunning)?.entry,
  };
}

/** Each user has separate locks, so even root would not see the owner's daemon, and would start a second one. */
function requireOwnership(dir: string): void {
  const owner = tryOrUndefined(() => statSync(dir).uid);
  if (owner === undefined || owner === currentUserId()) return;
  throw new ClusterError('E_FAILED', `cannot manage ${dir}: it belongs to user ${owner}`, {
    remedies: ['run the command as that user'],
  });
}

function acquire(lockDir: string, socketPath: string): { release(): void } {
  const { pid, startTime } = identify(portableProcesses, process.pid);
  const entry = `${pid}.${startTime}`;
  const ownDir = mkdtempSync(`${lockDir}.`);
  try {
    symlinkSync(socketPath, join(ownDir, entry));
    while (!tryRename(ownDir, lockDir)) removeDeadHolders(lockDir);
  } finally {
    rmSync(ownDir, { recursive: true, force: true });
  }
  unlinkIfExists(socketPath);
  const release = (): void => {
    process.off('exit', release);
    // Remove nothing if this process's lock has been deleted, because the socket may now belong to another
    // daemon.
    if (listHolders(lockDir).every((holder) => holder.entry !== entry)) return;
    unlinkIfExists(socketPath);
    unlinkIfExists(join(lockDir, entry));
    // Ignore a failure to remove the directory, because the next daemon may already hold the lock.
    tryOrUndefined(() => rmdirSync(lockDir));
  };
  process.on('exit', release);
  return { release };
}

function tryRename(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if (['ENOTEMPTY', 'EEXIST'].includes(systemErrorCode(error) ?? '')) return false;
    throw error;
  }
}

function removeDeadHolders(lockDir: string): void {
  for (const holder of listHolders(lockDir)) {
    if (isRunning(holder)) {
      const error = new Error(`EADDRINUSE: process ${holder.pid} holds the lock ${lockDir}`);
      throw Object.assign(error, { code: 'EADDRINUSE' });
    }
    unlinkIfExists(join(lockDir, holder.entry));
  }
}

function listHolders(lockDir: string): readonly Holder[] {
  return (unlessMissing(() => readdirSync(lockDir)) ?? []).map((entry) => {
    const [pid = 0, startTime = 0] = entry.split('.').map(Number);
    return { entry, pid, startTime };
  });
}

function isRunning(holder: Holder): boolean {
  return isAnyRunning(portableProcesses, [holder]);
}

function shortenPath(path: string): SocketPath {
  if (Buffer.byteLength(path) <= pathBytesMax) return { path, release: () => undefined };
  const link = createPrivateSocketPath().path;
  const alias = join(link, basename(path));
  if (Buffer.byteLength(alias) > pathBytesMax)
    throw new Error(`cannot use the socket ${path}: its file name is too long`);
  symlinkSync(resolve(dirname(path)), link);
  return { path: alias, release: () => unlinkIfExists(link) };
}

function unlinkIfExists(path: string): void {
  unlessMissing(() => unlinkSync(path));
}

function unlessMissing<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}
