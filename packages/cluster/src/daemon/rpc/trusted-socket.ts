// Verifies a daemon's identity through /proc, by finding the process that listens on the control
// socket. This is the fallback for daemons that are too old or too busy to authenticate themselves.
import { readFileSync, statSync } from 'node:fs';
import { readProcessArgs, tryOrUndefined } from '@corral/kit';
import { findSocketOwner } from '../../nodes/host/socket-owner.js';
import type { ClusterState } from '../../model/state/cluster-state.js';

/**
 * Returns the inode of the listening control socket if it belongs to a daemon of this cluster that
 * was started by the cluster's owner or by root. Returns undefined if another program or nothing
 * listens there, or if /proc does not show the process.
 */
export function findTrustedDaemonSocket(state: ClusterState): string | undefined {
  const inode = findListeningInode(state.socketPath());
  if (inode === undefined) return undefined;
  const { pid } = findSocketOwner(new Set([inode])) ?? {};
  if (pid === undefined) return undefined;
  const command = readProcessArgs(pid) ?? [];
  const user = tryOrUndefined(() => statSync(`/proc/${pid}`).uid);
  const isTrustedUser = user === 0 || user === tryOrUndefined(() => statSync(state.dir).uid);
  return isTrustedUser && command[2] === state.dir ? inode : undefined;
}

/**
 * Accepted connections appear in /proc/net/unix under the same name as the listening socket, and
 * differ in their flags. See proc_net_unix(5).
 */
function findListeningInode(name: string): string | undefined {
  const table = tryOrUndefined(() => readFileSync('/proc/net/unix', 'latin1').split('\n')) ?? [];
  for (const line of table) {
    const [, , , flags, , , inode, path] = line.split(/\s+/);
    if (flags === '00010000' && path === name.replace('\0', '@')) return inode;
  }
  return undefined;
}
