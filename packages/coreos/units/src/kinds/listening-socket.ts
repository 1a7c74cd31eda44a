// Opens listening sockets without reading from them, so that connections and datagrams queue in the
// kernel until the service inherits the socket. Node cannot do this directly, because it accepts
// connections as soon as it listens. Instead, a helper process opens the socket, passes it back and
// exits before it accepts anything.
import { spawn } from 'node:child_process';
import type { SpawnOptions } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { fstatSync, readFileSync } from 'node:fs';

export type ListeningSocket = {
  readonly kind: 'tcp' | 'udp' | 'unix';
  /** The descriptor in this process. It is in blocking mode, as programs expect. */
  readonly fd: number;
  /** Identifies the socket in the kernel's /proc/net tables. */
  readonly inode: number;
  close(): void;
};

type SocketSpec =
  | { readonly kind: 'tcp' | 'udp'; readonly host: string; readonly port: number }
  /** The socket is created in `dir`, under a `name` that must be unique. */
  | { readonly kind: 'unix'; readonly dir: string; readonly name: string };

/** The helper process's source code. It is a string so that it runs no matter how the supervisor is bundled. */
const helperScript = `
const { kind, host, port, name, backlog } = JSON.parse(process.argv[1]);
const fail = ({ code }) => process.send({ code }, () => process.exit());
// Die now. The next event-loop iteration would accept connections, and a clean exit would unlink a Unix socket.
const give = (handle) => {
  process.send({}, handle);
  process.kill(process.pid, 'SIGKILL');
};
if (kind === 'udp') {
  const socket = require('node:dgram').createSocket('udp4').on('error', fail);
  // Node 26 has no socket._handle. Sending the socket itself would make the receiver read its datagrams.
  const findHandle = () => Object.getOwnPropertySymbols(socket).map((key) => socket[key]?.handle).find(Boolean);
  socket.bind({ address: host, port, exclusive: true }, () => give(findHandle()));
} else {
  const server = require('node:net').createServer().on('error', fail);
  const where = kind === 'unix' ? { path: name } : { host, port };
  server.listen({ ...where, backlog, exclusive: true }, () => give(server._handle));
}`;

/** The handle that Node creates for a socket received from another process. */
type Handle = { readonly fd: number; close(): void };

export function uniqueSocketName(): string {
  return `.corral-${randomUUID().slice(0, 8)}`;
}

/** Opens a listening socket. On failure, the error's message is the system error code, such as EADDRINUSE. */
export async function openSocket(spec: SocketSpec, backlog: number): Promise<ListeningSocket> {
  const handle = await receiveFromHelper(spec, backlog);
  await setBlocking(handle.fd);
  const inode = fstatSync(handle.fd).ino;
  return { kind: spec.kind, fd: handle.fd, inode, close: () => handle.close() };
}

function receiveFromHelper(spec: SocketSpec, backlog: number): Promise<Handle> {
  const args = ['-e', helperScript, JSON.stringify({ ...spec, backlog })];
  const options: SpawnOptions = {
    cwd: spec.kind === 'unix' ? spec.dir : '/',
    env: {},
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  };
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, options);
    let received: Handle | undefined;
    child.on('message', (message, handle: unknown) => {
      const { code } = message as { readonly code?: string };
      if (code === undefined) received = handle as Handle;
      else reject(new Error(code));
    });
    const exited = new Promise((resolve) => child.once('exit', resolve));
    child.on('error', reject);
    // The helper has sent all its messages. Wait for it to exit, which closes its copy of the socket.
    child.on('disconnect', () => {
      void exited.then(() => {
        if (received === undefined) reject(new Error('the helper process did not return a socket'));
        else resolve(received);
      });
    });
  });
}

/**
 * Puts the socket into blocking mode by passing it as stdin to a no-op child process. Node makes a
 * child's stdin blocking, and the mode is shared by all descriptors of the socket.
 */
function setBlocking(fd: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn('/bin/sh', ['-c', ':'], { stdio: [fd, 'ignore', 'ignore'] });
    child.on('error', reject);
    child.on('exit', () => resolve());
  });
}

/** Whether the kernel reports pending connections or data on any of the sockets. (proc(5), /proc/net) */
export function hasPendingInput(sockets: readonly ListeningSocket[]): boolean {
  const tables = new Map<string, readonly (readonly string[])[]>();
  return sockets.some(({ kind, inode }) => {
    const rows = tables.get(kind) ?? readTable(kind);
    tables.set(kind, rows);
    return kind === 'unix'
      ? hasPendingConnection(rows, String(inode))
      : hasQueuedInput(rows, String(inode));
  });
}

function readTable(kind: ListeningSocket['kind']): readonly (readonly string[])[] {
  try {
    const lines = readFileSync(`/proc/net/${kind}`, 'utf8').split('\n').slice(1);
    return lines.map((line) => line.trim().split(/\s+/));
  } catch {
    // The read can fail temporarily, for example with too many open files. The next poll tries again.
    return [];
  }
}

/**
 * Whether a TCP or UDP socket has queued connections or bytes, according to the rx_queue column of
 * its /proc/net table.
 */
function hasQueuedInput(rows: readonly (readonly string[])[], inode: string): boolean {
  const queues = rows.find((row) => row[9] === inode)?.[4] ?? '';
  return /:0*[1-9A-F]/i.test(queues);
}

/**
 * Whether a Unix socket has a connection that is not yet accepted. /proc/net/unix lists such a
 * connection under the socket's path, in state 02 (connecting).
 */
function hasPendingConnection(rows: readonly (readonly string[])[], inode: string): boolean {
  const path = rows.find((row) => row[6] === inode)?.[7];
  return rows.some((row) => row[5] === '02' && row[7] === path && row[6] !== inode);
}
