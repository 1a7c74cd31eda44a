// Reserves a localhost port that the user has chosen. This code never connects to the port, because
// whatever listens there may hold real data.
import {
  ClusterError,
  Listener,
  advise,
  errorMessage,
  findWildcardConflict,
  isAddressInUse,
  localhostAddresses,
  retryWhileAddressInUse,
  systemClock,
  systemErrorCode,
} from '@corral/kit';
import type { Suggestion } from '@corral/kit';
import { findListenerOwner, hasListener } from './socket-owner.js';
import type { SocketOwner } from './socket-owner.js';

/** How long another Corral command may bind a port to see whether it is free. */
const probeTimeoutMs = 200;

/** Listens on a localhost port from `--port`. Throws ClusterError E_PORT_TAKEN if that fails. */
export function bindLocalPort(port: number): Promise<Listener> {
  return bind(port, localPortError);
}

/** Like `bindLocalPort`, for a host port of `--publish`. */
export function bindPublishedPort(port: number): Promise<Listener> {
  return bind(port, publishedPortError);
}

/** Throws ClusterError E_PORT_TAKEN unless all the ports are free. */
export async function requirePublishedPorts(ports: readonly number[]): Promise<void> {
  for (const port of ports) (await bindPublishedPort(port)).close();
}

/** Like `requirePublishedPorts`, for the ports of a stopped cluster, which no option can remove. */
export async function requireStoredPorts(ports: readonly number[]): Promise<void> {
  for (const port of ports) (await bind(port, storedPortError)).close();
}

/** Throws ClusterError E_PORT_TAKEN unless all the ports are free. */
export async function requireLocalPorts(ports: readonly number[] = []): Promise<void> {
  for (const port of ports) (await bindLocalPort(port)).close();
}

/** Describes the program that listens on a localhost port, if there is one. */
export async function findLocalListener(
  port: number,
): Promise<ReturnType<typeof findOwner> | undefined> {
  try {
    const bindBriefly = async (): Promise<void> => (await open(port)).close();
    await retryWhileAddressInUse(bindBriefly, systemClock, systemClock.now() + probeTimeoutMs);
    return undefined;
  } catch (error) {
    if (isInUse(port, error)) return findOwner(port);
    if (systemErrorCode(error) === 'EACCES') return undefined;
    throw error;
  }
}

/**
 * Builds the error for a `--port` that cannot be bound. It names the process that uses the port, if that can
 * be found.
 */
export function localPortError(port: number, cause: unknown): ClusterError {
  if (systemErrorCode(cause) !== 'EADDRINUSE') {
    return new ClusterError('E_PORT_TAKEN', `cannot use port ${port}: ${errorMessage(cause)}`, {
      cause,
      remedies: ['use port 1024 or higher with --port'],
    });
  }
  const { owner, ownerText } = findOwner(port);
  return new ClusterError(
    'E_PORT_TAKEN',
    `localhost port ${port} is in use by ${ownerText}. Corral does not connect to it: it may be ` +
      'your own etcd, and test suites delete keys, sometimes all of them',
    {
      cause,
      details: { port, pid: owner?.pid },
      remedies: [
        owner === undefined ? 'free the port' : `stop pid ${owner.pid}`,
        advise(
          'use another port with --port; for a stopped cluster, run corral up NAME --port N',
          'use another port with --port',
        ),
      ],
    },
  );
}

export function publishedPortError(port: number, cause: unknown): ClusterError {
  return storedPortError(
    port,
    cause,
    advise(
      'use another host port with corral up --publish NODE=HOST_PORT:PORT',
      'use another host port in the cluster file',
    ),
  );
}

function storedPortError(
  port: number,
  cause: unknown,
  ...remedies: readonly Suggestion[]
): ClusterError {
  const summary = `cannot publish on localhost port ${port}`;
  if (!isInUse(port, cause)) {
    return new ClusterError('E_PORT_TAKEN', `${summary}: ${errorMessage(cause)}`, {
      cause,
      remedies: ['use a host port of 1024 or higher with --publish'],
    });
  }
  const { owner, ownerText } = findOwner(port);
  return new ClusterError('E_PORT_TAKEN', `${summary}: it is in use by ${ownerText}`, {
    cause,
    details: { port, pid: owner?.pid },
    remedies: [owner === undefined ? 'free the port' : `stop pid ${owner.pid}`, ...remedies],
  });
}

async function bind(port: number, toError: typeof localPortError): Promise<Listener> {
  try {
    return await open(port);
  } catch (error) {
    throw toError(port, error);
  }
}

async function open(port: number): Promise<Listener> {
  const conflict = await findWildcardConflict(port);
  if (conflict !== undefined) throw conflict;
  return Listener.open(localhostAddresses(port));
}

/** Linux denies a port below 1024 before it looks whether the port is in use. */
function isInUse(port: number, bindError: unknown): boolean {
  if (systemErrorCode(bindError) !== 'EACCES') return isAddressInUse(bindError);
  return hasListener('127.0.0.1', port) || hasListener('::1', port);
}

function findOwner(port: number): {
  readonly owner: SocketOwner | undefined;
  readonly ownerText: string;
} {
  const owner = findListenerOwner('127.0.0.1', port) ?? findListenerOwner('::1', port);
  const ownerText = owner === undefined ? 'another process' : `"${owner.name}", pid ${owner.pid}`;
  return { owner, ownerText };
}
