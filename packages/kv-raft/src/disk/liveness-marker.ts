// A liveness marker is a file that shows whether its process is alive, even to processes in other
// containers. Normally it is a Unix socket, which accepts connections as long as the process
// exists, even while it is stopped. If a socket cannot be created, or other machines share the file
// system, the process periodically touches a heartbeat file instead.
//
// Both signs can fail for a paused process: it sends no heartbeats, and macOS refuses connections to a
// socket whose backlog is full. So the marker's name also identifies the process, for those that can see it.
import { createHash, randomBytes } from 'node:crypto';
import {
  chmodSync,
  lutimesSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { join } from 'node:path';
import {
  identifyProcess,
  isRunning,
  mayBeListening,
  shortenSocketPath,
  tryUnlessExhausted,
} from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';

/** Indicates that a process is alive, until `close` is called or the process exits. */
export type LivenessMarker = {
  readonly name: string;
  /** Whether the process must keep touching the marker. If so, a long pause makes it look dead. */
  readonly usesHeartbeat: boolean;
  close(): void;
};

type ProbeOptions = { readonly dir: string; readonly clock: Clock; readonly logger: Logger };

export const heartbeatIntervalMs = 2_000;
/** A process is considered dead after this long without a heartbeat. */
const heartbeatTimeoutMs = 10_000;
const pollIntervalMs = 250;
/**
 * Matches the scope and the start time in a marker's name, which `createOwnerId` writes. The name of an older
 * release's marker has neither.
 */
const ownerIdPattern = /\.[\da-f]{6}([\da-f]{6})([\da-z]+)\.\w+$/;
/**
 * statfs(2) types of file systems that are local to one machine: ext, XFS, Btrfs, F2FS, ZFS,
 * bcachefs, tmpfs, overlay.
 */
const localFsTypes: ReadonlySet<number> = new Set([
  0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x2fc12fc1, 0xca451a4e, 0x01021994, 0x794c7630,
]);

/** Creates a liveness marker for `pid`. Its file name starts with `prefix` and identifies the process. */
export async function createLivenessMarker(
  prefix: string,
  { dir, clock, pid }: ProbeOptions & { readonly pid: number },
): Promise<LivenessMarker> {
  const suffix = isOnLocalFs(dir) ? 'socket' : 'beats';
  const baseName = `${prefix}.${pid}.${readPidNamespace()}.${createOwnerId(dir)}`;
  let name = `${baseName}.${suffix}`;
  const listener = await listen(dir, name);
  if (listener === undefined) {
    name = `${baseName}.beats`;
    writeFileSync(join(dir, name), '', { mode: 0o600, flag: 'wx' });
  }
  const path = join(dir, name);
  const touch = (): void => {
    try {
      lutimesSync(path, clock.wallTime() / 1000, clock.wallTime() / 1000);
    } catch {
      // Ignore the error, which may be a full disk. The next heartbeat may succeed.
    }
  };
  const usesHeartbeat = name.endsWith('.beats');
  const timer = usesHeartbeat
    ? clock.every(heartbeatIntervalMs, touch, { background: true })
    : undefined;
  return {
    name,
    usesHeartbeat,
    close() {
      timer?.cancel();
      rmSync(path, { force: true });
      listener?.close();
    },
  };
}

/**
 * Whether the process that owns the marker is alive. For a heartbeat marker, this can take up to
 * `heartbeatTimeoutMs`.
 */
export async function isMarkerAlive(name: string, options: ProbeOptions): Promise<boolean> {
  const path = join(options.dir, name);
  if ((await isSocketAlive(options.dir, name)) || isOwnerRunning(options.dir, name)) return true;
  if (!name.endsWith('.beats')) return false;
  const { clock, logger } = options;
  const initialMtime = readMtime(path);
  if (initialMtime === undefined) return false;
  logger.info('waiting to see whether the last process that used this directory is still running', {
    sign: path,
    longestMs: heartbeatTimeoutMs,
  });
  for (const deadline = clock.now() + heartbeatTimeoutMs; clock.now() < deadline;) {
    await clock.sleep(pollIntervalMs);
    const currentMtime = readMtime(path);
    if (currentMtime === undefined) return false;
    if (currentMtime !== initialMtime) return true;
  }
  return false;
}

/** Describes the process that owns a marker, for error messages. */
export function describeMarkerOwner(markerName: string): string {
  const [pid, namespaceId] = markerName.split('.').slice(-4);
  if (namespaceId === readPidNamespace()) return `process ${pid ?? ''}`;
  return `process ${pid ?? ''} in another container or on another machine`;
}

export function parseMarkerPid(markerName: string): number {
  return Number(markerName.split('.').at(-4));
}

/** Empty on systems other than Linux, whose start times do not restart with each boot. */
export function readBootId(): string {
  return (
    tryUnlessExhausted(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()) ?? ''
  );
}

/** Joins a random number, the scope and this process's start time. The marker's name must stay below 60 bytes, so that ext4 needs no block for a link to it. */
function createOwnerId(dir: string): string {
  const { startTime } = identifyProcess(process.pid);
  return `${randomBytes(3).toString('hex')}${hashScope(dir)}${startTime.toString(36)}`;
}

/** Whether this process can see the marker's owner running. The start time guards against PID reuse. */
function isOwnerRunning(dir: string, markerName: string): boolean {
  const [, scope, startTime = ''] = ownerIdPattern.exec(markerName) ?? [];
  if (scope !== hashScope(dir)) return false;
  return isRunning({ pid: parseMarkerPid(markerName), startTime: parseInt(startTime, 36) });
}

/**
 * A PID and a start time identify a process only within one boot and one PID namespace. The scope also includes
 * the directory's inode, so that the owner does not hold a copy of the directory.
 */
function hashScope(dir: string): string {
  const scope = [readBootId(), readPidNamespace(), statSync(dir).ino].join(' ');
  return createHash('sha256').update(scope).digest('hex').slice(0, 6);
}

/** Returns the ID of this process's PID namespace. PIDs are only comparable within one namespace. */
function readPidNamespace(): string {
  try {
    return /\d+/.exec(readlinkSync('/proc/self/ns/pid'))?.[0] ?? '0';
  } catch {
    return '0';
  }
}

function isOnLocalFs(dir: string): boolean {
  const { type } = statfsSync(dir);
  // On macOS, file system types have no fixed numbers, so compare with the type of `/`, which is local.
  return localFsTypes.has(type) || (process.platform === 'darwin' && type === statfsSync('/').type);
}

function readMtime(path: string): number | undefined {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs;
}

/** Listens on the Unix socket `name` in `dir`. Resolves to undefined if the socket cannot be created. */
async function listen(dir: string, name: string): Promise<{ close(): void } | undefined> {
  const path = join(dir, name);
  const address = shortenSocketPath(path);
  const server = createServer((socket) => socket.destroy());
  const error = await tryListen(server, address.path);
  // Release the alias at once, so that a killed process does not leave it behind.
  address.release();
  if (error !== undefined) return undefined;
  chmodSync(path, 0o600);
  // Ignore accept errors. A process that probes this socket only needs its connection to succeed,
  // which the kernel handles without an accept.
  return server.on('error', () => undefined).unref();
}

function tryListen(server: Server, path: string): Promise<Error | undefined> {
  return new Promise((resolve) => {
    server.once('error', resolve);
    server.listen(path, () => {
      server.off('error', resolve);
      resolve(undefined);
    });
  });
}

async function isSocketAlive(dir: string, name: string): Promise<boolean> {
  const address = shortenSocketPath(join(dir, name));
  try {
    return await mayBeListening(address.path);
  } finally {
    address.release();
  }
}
