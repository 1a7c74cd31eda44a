// The daemon's control socket, over which commands send their calls. The socket is also the
// cluster's lock. Any local user can connect to it, or listen on it while no daemon does. Both
// sides therefore authenticate each other with a secret, which each new daemon writes to the state
// directory.
import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import {
  CallError,
  ClusterError,
  UnprovenError,
  callLengthMax,
  describeLimit,
  errorMessage,
  sendCall,
  serveCalls,
  systemErrorCode,
} from '@corral/kit';
import type { Call, CallHandler, CallServer, ClusterErrorCode } from '@corral/kit';
import type { ClusterState } from '../../model/state/cluster-state.js';
import { findTrustedDaemonSocket } from './trusted-socket.js';

/** A healthy daemon authenticates itself well within this time, even on a busy host. */
const authTimeoutMs = 10_000;
/** An upper bound on the space that the secret takes in a serialized call, including its field name. */
const secretLengthMax = 64;

/** Rejects with EADDRINUSE if another daemon already manages the cluster. */
export async function serveControlSocket(
  state: ClusterState,
  handler: CallHandler,
): Promise<CallServer> {
  const handleCall: CallHandler = async (call, context) => {
    try {
      return await handler(call, context);
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw new ClusterError('E_FAILED', errorMessage(error), { cause: error });
    }
  };
  const secret = randomBytes(16).toString('hex');
  const server = await serveCalls(state.socketPath(), handleCall, { secret });
  try {
    // Write the secret only after binding has succeeded, so that a running daemon's secret is never
    // overwritten. The write is synchronous, so it completes before any call is handled.
    state.writeSecret(secret);
  } catch (error) {
    await server.close();
    throw error;
  }
  return server;
}

type CallOptions = Pick<NonNullable<Parameters<typeof sendCall>[2]>, 'onEvent' | 'signal'>;

/**
 * Throws ClusterError E_KEEPER_GONE if no daemon is running. If another program is listening on the
 * socket, throws E_FAILED without revealing the call or the secret.
 */
export async function sendControlCall(
  state: ClusterState,
  method: string,
  params: Call['params'] = {},
  options: CallOptions = {},
): Promise<unknown> {
  // Check the size here. The daemon just closes the connection on an oversized call, which would be
  // reported as "daemon not running".
  if (JSON.stringify({ method, params }).length + secretLengthMax > callLengthMax) {
    const limit = describeLimit(callLengthMax);
    const message = `the "${method}" request to the cluster daemon is larger than the limit of ${limit}`;
    throw new ClusterError('E_FAILED', message);
  }
  const readSecret = (): string => {
    try {
      return state.secret();
    } catch {
      // The cluster's directory is being removed, so the daemon is about to exit.
      throw daemonGoneError(state);
    }
  };
  const path = state.socketPath();
  const prepare = (): Call => ({ secret: readSecret(), method, params });
  const proof = { secret: readSecret, withinMs: authTimeoutMs };
  try {
    try {
      return await sendCall(path, prepare, { ...options, proof });
    } catch (error) {
      if (!(error instanceof UnprovenError)) throw error;
    }
    const daemonSocket = findTrustedDaemonSocket(state);
    // If nothing listens any more, the daemon exited before it could authenticate itself.
    if (daemonSocket === undefined)
      throw (await isDaemonListening(state)) ? foreignListenerError(state) : daemonGoneError(state);
    const prepareForVerifiedDaemon = (): Call => {
      // Check again after connecting. If the listening socket is still the same, the connection
      // leads to the verified daemon.
      if (findTrustedDaemonSocket(state) !== daemonSocket) throw daemonGoneError(state);
      return prepare();
    };
    return await sendCall(path, prepareForVerifiedDaemon, options);
  } catch (error) {
    if (error instanceof CallError) {
      const { code, message, remedies, details } = error;
      // Older daemons report an unknown call with this message.
      if (message === `the keeper knows no method ${method}`) throw unknownCallError(method);
      throw new ClusterError(code as ClusterErrorCode, message, { remedies, details });
    }
    const disconnectCodes = ['ECONNREFUSED', 'ENOENT', 'ECONNRESET', 'EPIPE'];
    throw disconnectCodes.includes(systemErrorCode(error) ?? '') ? daemonGoneError(state) : error;
  }
}

/** Also true if the listener is some other program. */
export async function isDaemonListening(state: ClusterState): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path: state.socketPath() });
    socket.on('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}

export function unknownCallError(name: string): ClusterError {
  return new ClusterError(
    'E_FAILED',
    `the cluster daemon does not support "${name}": it was started by a different version of Corral`,
    { remedies: ['corral stop && corral start  # restarts the daemon with this version'] },
  );
}

export function foreignListenerError(state: ClusterState): ClusterError {
  const address = state.socketPath().replace('\0', '@');
  return new ClusterError(
    'E_FAILED',
    `another process is listening on the socket of the cluster daemon of "${state.name}": ` +
      "it does not know the cluster's secret, so no command was sent to it",
    {
      details: { address },
      remedies: [
        `ask an administrator to stop it: sudo ss -lxp shows the process at ${address.slice(0, 20)}`,
        'use another CORRAL_HOME until then',
      ],
    },
  );
}

function daemonGoneError(state: ClusterState): ClusterError {
  return new ClusterError(
    'E_KEEPER_GONE',
    `the cluster daemon is not running for the cluster in ${state.dir}`,
    {
      details: { log: state.lastDaemonLogLines(3) },
      remedies: [
        `corral start ${state.name}  # restarts the cluster`,
        `corral down ${state.name}  # removes it`,
      ],
    },
  );
}
