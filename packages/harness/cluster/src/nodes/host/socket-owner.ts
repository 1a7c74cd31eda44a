// Finds listening sockets and the processes that own them. Only root can see the sockets of other users' processes.
import { describeProcess, findTcpSocketOwner, isWildcardHost, listTcpSockets } from '@corral/kit';
import type { Remedy, TcpSocket } from '@corral/kit';

export type SocketOwner = { readonly pid: number; readonly name: string };

export const portTakenRemedy: Remedy =
  process.platform === 'linux'
    ? 'ss -ltnp  # shows which process uses the port: stop it, then retry'
    : 'stop the process that uses the port, then retry. To find it: lsof -nP -iTCP -sTCP:LISTEN';

export function findListenerOwner(host: string, port: number): SocketOwner | undefined {
  const pid = findTcpSocketOwner(port, (socket) => listensAt(socket, host));
  return pid === undefined ? undefined : { pid, name: describeProcess(pid)?.name ?? '?' };
}

export function hasListener(host: string, port: number): boolean {
  return [...listTcpSockets({ ports: [port], onlyListening: true })].some((socket) =>
    listensAt(socket, host),
  );
}

function listensAt({ isListening, local }: TcpSocket, host: string): boolean {
  return isListening && (local.host === host || isWildcardHost(local.host));
}
