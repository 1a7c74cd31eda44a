// Finds listening sockets and the processes that own them. Only root can see the sockets of other users' processes.
import {
  describeProcess,
  isWildcardHost,
  listPids,
  listSocketIds,
  listTcpSockets,
  tryOrUndefined,
} from '@corral/kit';

export type SocketOwner = { readonly pid: number; readonly name: string };

export function findSocketOwner(socketIds: ReadonlySet<string>): SocketOwner | undefined {
  if (socketIds.size === 0) return undefined;
  const isOwner = (pid: number): boolean => listSocketIds(pid).some((id) => socketIds.has(id));
  const pid = tryOrUndefined(listPids)?.find(isOwner);
  return pid === undefined ? undefined : { pid, name: describeProcess(pid)?.name ?? '?' };
}

/** Returns the IDs of the sockets that listen on `port` at `host` or at the wildcard address. */
export function findListeningSockets(host: string, port: number): ReadonlySet<string> {
  const listeners = [...listTcpSockets({ ports: [port], onlyListening: true })];
  return new Set(
    listeners
      .filter(({ local }) => local.host === host || isWildcardHost(local.host))
      .flatMap(({ id }) => id ?? []),
  );
}
