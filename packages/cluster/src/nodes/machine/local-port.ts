// Takes a port of localhost that the user has named. It only binds: what listens there may hold real data.
import {
  ClusterError,
  Listener,
  errorMessage,
  localhostAddresses,
  systemErrorCode,
} from '@corral/kit';
import { findHolder } from './preflight.js';

/** Throws ClusterError E_PORT_TAKEN. */
export async function takeLocalPort(port: number): Promise<Listener> {
  try {
    // Linux refuses a loopback address beside a wildcard listener. Other systems would let us shadow it.
    if (process.platform !== 'linux') {
      for (const host of ['0.0.0.0', '::']) {
        (await Listener.open([{ host, port, isOptional: true }])).close();
      }
    }
    return await Listener.open(localhostAddresses(port));
  } catch (error) {
    throw localPortError(port, error);
  }
}

/** Throws ClusterError E_PORT_TAKEN. */
export async function requireLocalPorts(ports: readonly number[] = []): Promise<void> {
  for (const port of ports) (await takeLocalPort(port)).close();
}

/** `cause` is the error of the bind. */
export function localPortError(port: number, cause: unknown): ClusterError {
  if (systemErrorCode(cause) !== 'EADDRINUSE') {
    return new ClusterError('E_PORT_TAKEN', `cannot use port ${port}: ${errorMessage(cause)}`, {
      cause,
      remedies: ['use port 1024 or higher with --port'],
    });
  }
  const holder = findHolder('127.0.0.1', port) ?? findHolder('::1', port);
  const who = holder === undefined ? 'another process' : `"${holder.name}", pid ${holder.pid}`;
  return new ClusterError(
    'E_PORT_TAKEN',
    `localhost port ${port} is in use by ${who}. Corral does not connect to it: it may be ` +
      'your own etcd, and test suites delete keys, sometimes all of them',
    {
      cause,
      details: { port, pid: holder?.pid },
      remedies: [
        holder === undefined ? 'free the port' : `stop pid ${holder.pid}`,
        'use another port with --port; for a stopped cluster, run corral up NAME --port N',
      ],
    },
  );
}
