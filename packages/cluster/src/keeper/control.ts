// How commands reach the keeper: calls over its control socket. The socket is the cluster's lock. Any user of the
// machine can reach it, and can listen there while no keeper does: a secret in the state folder, made anew by each
// keeper, shows each side that the other belongs to the cluster.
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
import type { ClusterState } from '../model/home/state.js';
import { knownKeeper } from './known-keeper.js';

/** A keeper that is well answers at once, also on a busy machine. */
const proofWithinMs = 10_000;
/** With its field name. */
const secretLengthMax = 64;

/** Rejects with EADDRINUSE when another keeper holds the cluster. */
export async function serveControl(state: ClusterState, handler: CallHandler): Promise<CallServer> {
  const answer: CallHandler = async (call, context) => {
    try {
      return await handler(call, context);
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      throw new ClusterError('E_FAILED', errorMessage(error), { cause: error });
    }
  };
  const secret = randomBytes(16).toString('hex');
  const server = await serveCalls(state.socketPath(), answer, { secret });
  try {
    // Only now, since another keeper may have held the cluster; and before the first caller is answered.
    state.writeSecret(secret);
  } catch (error) {
    await server.close();
    throw error;
  }
  return server;
}

type CallOptions = Pick<NonNullable<Parameters<typeof sendCall>[2]>, 'onEvent' | 'signal'>;

/**
 * Asks the keeper. Throws ClusterError E_KEEPER_GONE when there is none, and E_FAILED when a program listens in its
 * place, which is told nothing.
 */
export async function callKeeper(
  state: ClusterState,
  method: string,
  params: Call['params'] = {},
  options: CallOptions = {},
): Promise<unknown> {
  // The keeper would close the connection, which looks as if it were not running.
  if (JSON.stringify({ method, params }).length + secretLengthMax > callLengthMax) {
    const limit = describeLimit(callLengthMax);
    const message = `the "${method}" request to the cluster daemon is larger than the limit of ${limit}`;
    throw new ClusterError('E_FAILED', message);
  }
  const secret = (): string => {
    try {
      return state.secret();
    } catch {
      // The folder is removed just now, and the keeper ends.
      throw keeperGone(state);
    }
  };
  const path = state.socketPath();
  const prepare = (): Call => ({ secret: secret(), method, params });
  const proof = { secret, withinMs: proofWithinMs };
  try {
    try {
      return await sendCall(path, prepare, { ...options, proof });
    } catch (error) {
      if (!(error instanceof UnprovenError)) throw error;
    }
    const keeper = knownKeeper(state);
    // A keeper that ended before its proof has left the address.
    if (keeper === undefined)
      throw (await hasKeeper(state)) ? otherProgram(state) : keeperGone(state);
    const prepareForKnown = (): Call => {
      // The same socket as before the connection, so it leads there.
      if (knownKeeper(state) !== keeper) throw keeperGone(state);
      return prepare();
    };
    return await sendCall(path, prepareForKnown, options);
  } catch (error) {
    if (error instanceof CallError) {
      const { code, message, remedies, details } = error;
      // So says the keeper of an older version.
      if (message === `the keeper knows no method ${method}`) throw unknownCall(method);
      throw new ClusterError(code as ClusterErrorCode, message, { remedies, details });
    }
    const gone = ['ECONNREFUSED', 'ENOENT', 'ECONNRESET', 'EPIPE'];
    throw gone.includes(systemErrorCode(error) ?? '') ? keeperGone(state) : error;
  }
}

/** True when a keeper holds the cluster. */
export async function hasKeeper(state: ClusterState): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path: state.socketPath() });
    socket.on('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}

/** A keeper lacks what came after it. */
export function unknownCall(name: string): ClusterError {
  return new ClusterError(
    'E_FAILED',
    `the cluster daemon does not support "${name}": it was started by a different version of Corral`,
    { remedies: ['corral stop && corral start  # restarts the daemon with this version'] },
  );
}

/** Something listens at the keeper's address, and no keeper of this cluster. */
export function otherProgram(state: ClusterState): ClusterError {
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

function keeperGone(state: ClusterState): ClusterError {
  return new ClusterError(
    'E_KEEPER_GONE',
    `the cluster daemon is not running for the cluster in ${state.folder}`,
    {
      details: { log: state.lastKeeperLines(3) },
      remedies: [
        `corral start ${state.name}  # restarts the cluster`,
        `corral down ${state.name}  # removes it`,
      ],
    },
  );
}
