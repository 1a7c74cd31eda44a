// The daemon's control socket, over which commands send their calls. Only the holder of the
// cluster's lock serves it. On Linux, any local user can connect to it, or listen on it while no
// daemon does. Both sides therefore authenticate each other with a secret, which each new daemon
// writes to the state directory.
import {
  CallError,
  ClusterError,
  UnprovenError,
  attachSuggestions,
  callLengthMax,
  daemonLock,
  describeLimit,
  errorMessage,
  isOutOfDescriptors,
  mayBeListening,
  readProcessArgs,
  sendCall,
  serveCalls,
  systemClock,
  systemErrorCode,
  tryOrUndefined,
} from '@corral/kit';
import type { Call, CallHandler, CallServer, ClusterErrorCode } from '@corral/kit';
import type { ClusterState } from '../../model/state/cluster-state.js';
import { probeDaemon } from './liveness.js';
import { createSecret, requireRevision } from './revision.js';

/** A healthy daemon authenticates itself well within this time, even on a busy host. */
const authTimeoutMs = 10_000;
const reconnectIntervalMs = 50;
/** When a daemon exits, its listening socket closes at most this long after its connections do. */
const exitTimeoutMs = 2_000;
/** An upper bound on the space that the secret takes in a serialized call, including its field name. */
const secretLengthMax = 64;

/**
 * Takes the cluster's lock, listens on the control socket, and writes a new secret. Rejects with EADDRINUSE
 * if another daemon already manages the cluster.
 */
export async function serveControlSocket(
  state: ClusterState,
  handler: CallHandler,
): Promise<CallServer & { readonly secret: string }> {
  const handleCall: CallHandler = async (call, context) => {
    try {
      return await handler(call, context);
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw new ClusterError('E_FAILED', errorMessage(error), { cause: error });
    }
  };
  const secret = createSecret();
  const lock = daemonLock(state.dir).acquire();
  let server: CallServer | undefined;
  const close = async (): Promise<void> => {
    await server?.close();
    lock.release();
  };
  try {
    server = await serveCalls(state.socketPath(), handleCall, { secret });
    // Write the secret only after binding has succeeded, so that a running daemon's secret is never
    // overwritten. The write is synchronous, so it completes before any call is handled.
    state.writeSecret(secret);
  } catch (error) {
    await close();
    throw error;
  }
  return { close, secret };
}

type CallOptions = Pick<NonNullable<Parameters<typeof sendCall>[2]>, 'onEvent' | 'signal'>;

/**
 * Sends a call over the control socket and returns its result. Throws ClusterError E_KEEPER_GONE if no daemon
 * is running. If another program is listening on the socket, throws E_FAILED without revealing the call or
 * the secret.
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
    } catch (error) {
      if (isOutOfDescriptors(error)) throw error;
      // Report the daemon as gone. An unreadable secret means that the cluster's directory is being removed,
      // so the daemon is about to exit.
      throw daemonGoneError(state);
    }
  };
  // This runs once a daemon has responded, so the secret is not one that an earlier daemon has left.
  const prepare = (): Call => {
    const secret = readSecret();
    requireRevision(state, secret, method);
    return { secret, method, params };
  };
  const proof = { secret: readSecret, withinMs: authTimeoutMs };
  try {
    try {
      return await sendWhenReachable(state, prepare, { ...options, proof });
    } catch (error) {
      if (!(error instanceof UnprovenError)) throw error;
    }
    const daemonSocket = findTrustedDaemonSocket(state);
    // If nothing listens any more, the daemon exited before it could authenticate itself.
    if (daemonSocket === undefined)
      throw (await isDaemonListening(state)) ? foreignListenerError(state) : daemonGoneError(state);
    // Wait until the daemon responds before sending the call. A suspended daemon would carry out a queued
    // call when it resumes, even if the caller has given up long before.
    await probeDaemon(state.dir, options.signal);
    const prepareForVerifiedDaemon = (): Call => {
      // Check again after connecting. If the listening socket is still the same, the connection
      // leads to the verified daemon.
      if (findTrustedDaemonSocket(state) !== daemonSocket) throw daemonGoneError(state);
      return prepare();
    };
    return await sendWhenReachable(state, prepareForVerifiedDaemon, options);
  } catch (error) {
    if (error instanceof CallError) {
      const { code, message, details } = error;
      const remedies = attachSuggestions(error);
      throw new ClusterError(code as ClusterErrorCode, message, { remedies, details });
    }
    const errorCode = systemErrorCode(error) ?? '';
    if (['ECONNRESET', 'EPIPE'].includes(errorCode))
      throw (await isDaemonStillRunning(state)) ? droppedCallError(state) : daemonGoneError(state);
    throw ['ECONNREFUSED', 'ENOENT'].includes(errorCode) ? daemonGoneError(state) : error;
  }
}

/**
 * Whether the daemon is still running after it dropped a connection. A daemon drops connections when it
 * exits, but also when it has no file descriptor to accept them with.
 */
async function isDaemonStillRunning(state: ClusterState): Promise<boolean> {
  const secret = tryOrUndefined(() => state.secret());
  const deadline = systemClock.now() + exitTimeoutMs;
  while (secret !== undefined && state.matchesSecret(secret) && (await isDaemonListening(state))) {
    if (systemClock.now() >= deadline) return true;
    await systemClock.sleep(reconnectIntervalMs);
  }
  return false;
}

/**
 * Sends a call, and retries a refused connection while a daemon holds the cluster's lock. Such a daemon is
 * starting, exiting or overloaded.
 */
async function sendWhenReachable(
  state: ClusterState,
  prepare: () => Call,
  options: Parameters<typeof sendCall>[2],
): Promise<unknown> {
  const lock = daemonLock(state.dir);
  const deadline = systemClock.now() + authTimeoutMs;
  for (;;) {
    try {
      return await sendCall(lock.socketPath, prepare, options);
    } catch (error) {
      if (systemErrorCode(error) === 'EAGAIN') {
        // Wait and retry. EAGAIN means that the socket's backlog is full, because the daemon accepts no
        // connections at the moment.
        await systemClock.sleep(reconnectIntervalMs);
        continue;
      }
      const isRefused = ['ECONNREFUSED', 'ENOENT'].includes(systemErrorCode(error) ?? '');
      const pid = isRefused ? lock.findUnreachableHolder() : undefined;
      if (pid === undefined) throw error;
      if (systemClock.now() >= deadline) throw unreachableDaemonError(state, pid);
    }
    await systemClock.sleep(reconnectIntervalMs);
  }
}

/**
 * Identifies the listening socket if its process is verified to be this cluster's daemon, and otherwise
 * returns undefined. This is the fallback for a daemon that is too busy to authenticate itself.
 */
function findTrustedDaemonSocket({ dir }: ClusterState): string | undefined {
  return daemonLock(dir).verifyListener((pid) => readProcessArgs(pid)?.[2] === dir);
}

/**
 * Whether a daemon listens on the cluster's control socket. Also true if the listener is some other program,
 * or if a daemon may be there but cannot be reached at the moment.
 */
export async function isDaemonListening(state: ClusterState): Promise<boolean> {
  const lock = daemonLock(state.dir);
  return (await mayBeListening(lock.socketPath)) || lock.findUnreachableHolder() !== undefined;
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
        address.startsWith('@')
          ? `ask an administrator to stop it: sudo ss -lxp shows the process at ${address.slice(0, 20)}`
          : `stop it: lsof -U shows the process at ${address}`,
        'use another CORRAL_HOME until then',
      ],
    },
  );
}

function unreachableDaemonError(state: ClusterState, pid: number): ClusterError {
  return new ClusterError(
    'E_FAILED',
    `the cluster daemon of "${state.name}" (process ${pid}) accepts no connections at ${state.socketPath()}: ` +
      'it is suspended or overloaded, or the socket was deleted',
    { remedies: [`stop process ${pid}, and then repeat the command`] },
  );
}

function droppedCallError(state: ClusterState): ClusterError {
  return new ClusterError(
    'E_FAILED',
    `the cluster daemon of "${state.name}" is running, but closed the connection: it may have run out of file descriptors`,
    {
      details: { log: state.lastDaemonLogLines(3) },
      remedies: [
        'stop the program that holds many connections to the cluster, and then repeat the command',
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
