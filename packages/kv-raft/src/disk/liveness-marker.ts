// A liveness marker is a file that shows whether its process is alive, even to processes in other
// containers. Normally it is a Unix socket, which accepts connections as long as the process
// exists, even while it is stopped. If a socket cannot be created, or other machines share the file
// system, the process periodically touches a heartbeat file instead.
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  lutimesSync,
  readlinkSync,
  rmSync,
  statSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { mayBeListening, shortenSocketPath } from '@corral/kit';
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
  const baseName = `${prefix}.${pid}.${readPidNamespace()}.${randomBytes(4).toString('hex')}`;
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
  if (await isSocketAlive(options.dir, name)) return true;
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
    // On macOS, this wrongly reports a live owner as dead if the socket's backlog is full. The PID lock still
    // protects the directory in that case.
    return await mayBeListening(address.path);
  } finally {
    address.release();
  }
}
