// Identifies this machine and the current user. The user may have no passwd entry, for example in a
// container that was started with only a numeric ID. Node's `userInfo` then throws, and so does
// `homedir` if HOME is unset.
import { readFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

/** Returns the user ID of this process, or 0 on systems without user IDs. */
export function currentUserId(): number {
  return process.getuid?.() ?? 0;
}

/** Returns the user's home directory, or a per-user temporary directory if the user has none. */
export function homeDirectory(): string {
  return tryOrUndefined(homedir) ?? join(tmpdir(), `home-${currentUserId()}`);
}

/** Reads /etc/machine-id (machine-id(5)). Returns undefined if the machine has none. */
export function localMachineId(): string | undefined {
  return tryOrUndefined(() => readFileSync('/etc/machine-id', 'utf8').trim());
}

/**
 * Returns the network interface of the default route, or undefined if there is no such route. The
 * first columns of `routes` are Iface, Destination and Gateway (proc_pid_net(5)).
 */
export function defaultInterface(routes: string = readRouteTable()): string | undefined {
  const rows = routes.split('\n').map((line) => line.split(/\s+/));
  return rows.find(([, destination]) => destination === '00000000')?.[0];
}

function readRouteTable(): string {
  return tryOrUndefined(() => readFileSync('/proc/net/route', 'utf8')) ?? '';
}
