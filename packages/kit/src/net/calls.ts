// RPC between programs on one machine, over a Unix socket. The caller sends one line of JSON with
// the method and its parameters. The server responds with lines of JSON: the events, then the
// result or an error. The caller cancels a call by closing the connection. Other versions of Corral
// use this protocol too, so the line formats must not change.
//
// Any program can listen on the socket while the server is down. A caller that holds a secret
// therefore sends a challenge first. The caller reveals the secret only if the response proves that
// the server already knows it.
import { createHmac, randomBytes } from 'node:crypto';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { CodedError, errorMessage, systemErrorCode } from '../errors/errors.js';
import type { Remedy } from '../errors/remedies.js';
import { shortenSocketPath } from '../sockets/unix-sockets.js';
import type { Suggestion } from '../errors/suggestions.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

/**
 * The longest call that the server accepts before it closes the connection. It must fit a code
 * update, which is sent as one line.
 */
export const callLengthMax = 4 * 1024 * 1024;
/**
 * The most response data that may be buffered, far more than any response needs. A caller that
 * leaves more than this unread is assumed to be suspended, and is disconnected.
 */
const responseLengthMax = 32 * 1024 * 1024;

export type Call = {
  readonly method: string;
  readonly params: Readonly<Record<string, unknown>>;
  readonly secret?: string;
};

type ErrorPayload = {
  readonly code: string;
  readonly message: string;
  /** Suggested fixes. They are not validated, because they may come from another version of Corral. */
  readonly remedies: readonly Remedy[];
  /** Earlier releases neither send nor read these. */
  readonly suggestions?: readonly Suggestion[];
  readonly details: Readonly<Record<string, unknown>>;
};

export type ResponseLine =
  | { readonly kind: 'event'; readonly event: unknown }
  | { readonly kind: 'result'; readonly result: unknown }
  | ({ readonly kind: 'error' } & ErrorPayload);

export type CallCodec = {
  writeCall(call: Call): unknown;
  /** Returns undefined if `json` is not a call. */
  readCall(json: unknown): Call | undefined;
  writeLine(line: ResponseLine): unknown;
  readLine(json: unknown): ResponseLine;
};

const defaultCodec: CallCodec = {
  writeCall: (call) => call,
  readCall(json) {
    const { method, params, secret } = json as Partial<Call>;
    if (typeof method !== 'string') return undefined;
    return { method, params: params ?? {}, ...(secret === undefined ? {} : { secret }) };
  },
  writeLine: (line) => line,
  readLine: (json) => json as ResponseLine,
};

export type CallContext = {
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
  /** Sends an event. Returns false if the caller is reading more slowly than events are sent. */
  readonly emit: (event: unknown) => boolean;
  /** Registers a listener that runs whenever a slow caller has caught up. */
  readonly onRead: (listener: () => void) => void;
};

export type CallHandler = (call: Call, context: CallContext) => Promise<unknown>;

export type CallServer = {
  /** Closes all connections, including those with a call in progress. */
  close(): Promise<void>;
};

type ServeOptions = {
  /**
   * If set, calls that do not carry this secret are dropped without a response. Anyone may still
   * send a challenge and receive the proof.
   */
  readonly secret?: string;
  /** The wire format. Defaults to serializing calls and response lines as they are. */
  readonly form?: CallCodec;
};

/** Serves calls on the socket at `path`. Rejects with EADDRINUSE if another program is listening on it. */
export async function serveCalls(
  path: string,
  handler: CallHandler,
  options: ServeOptions = {},
): Promise<CallServer> {
  const sockets = new Set<Socket>();
  // Allow half-open connections, because some callers close their side after sending the call, and then wait
  // for the response.
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    serveConnection(socket, handler, options);
  });
  const socketPath = shortenSocketPath(path);
  try {
    await new Promise<void>((resolve, reject) => {
      server.on('error', reject);
      server.listen(socketPath.path, resolve);
    });
  } catch (error) {
    socketPath.release();
    throw error;
  }
  return {
    close: () =>
      new Promise((resolve) => {
        server.close(() => {
          socketPath.release();
          resolve();
        });
        for (const socket of sockets) socket.destroy();
      }),
  };
}

function serveConnection(socket: Socket, handler: CallHandler, options: ServeOptions): void {
  const { secret, form: codec = defaultCodec } = options;
  const disconnect = new AbortController();
  const write = (line: ResponseLine): boolean => {
    if (!socket.destroyed) socket.write(`${JSON.stringify(codec.writeLine(line))}\n`);
    if (socket.writableLength > responseLengthMax) socket.destroy();
    return !socket.writableNeedDrain;
  };
  const context: CallContext = {
    signal: disconnect.signal,
    emit: (event) => write({ kind: 'event', event }),
    onRead: (listener) => void socket.on('drain', listener),
  };
  const respond = async (text: string): Promise<void> => {
    const call = parseCall(text, codec);
    if (secret !== undefined && call?.secret !== secret) {
      socket.destroy();
      return;
    }
    try {
      if (call === undefined) throw new Error('this is not a valid request');
      write({ kind: 'result', result: (await handler(call, context)) ?? null });
    } catch (error) {
      write({ kind: 'error', ...toErrorPayload(error) });
    }
    socket.end();
  };
  let hasCall = false;
  let isChallengeAnswered = secret === undefined;
  socket.on('error', () => undefined);
  const abortCall = (): void => disconnect.abort(new Error('the caller is gone'));
  socket.on('close', abortCall);
  socket.on('end', () => {
    abortCall();
    if (!hasCall) socket.destroy();
  });
  readLines(socket, callLengthMax, (text) => {
    const challenge = isChallengeAnswered || hasCall ? undefined : parseChallenge(text);
    if (secret !== undefined && challenge !== undefined) {
      isChallengeAnswered = true;
      socket.write(`${JSON.stringify({ proof: computeProof(secret, challenge) })}\n`);
      return;
    }
    if (!hasCall) void respond(text);
    hasCall = true;
  });
}

/** Returns undefined if the line is a call: older callers skip the challenge and send their call first. */
function parseChallenge(text: string): string | undefined {
  try {
    const { challenge } = JSON.parse(text) as { challenge?: unknown };
    return typeof challenge === 'string' ? challenge : undefined;
  } catch {
    return undefined;
  }
}

function computeProof(secret: string, challenge: string): string {
  return createHmac('sha256', secret).update(challenge).digest('hex');
}

function parseCall(text: string, codec: CallCodec): Call | undefined {
  return tryOrUndefined(() => codec.readCall(JSON.parse(text)));
}

function toErrorPayload(error: unknown): ErrorPayload {
  const coded: Partial<ErrorPayload> = error instanceof CodedError ? error : {};
  const { code = 'E_FAILED', remedies = [], suggestions = [], details = {} } = coded;
  return {
    code,
    message: errorMessage(error),
    remedies,
    details,
    ...(suggestions.length > 0 && { suggestions }),
  };
}

export class CallError extends CodedError {
  readonly remedies: readonly Remedy[];
  readonly suggestions: readonly Suggestion[];

  constructor({ code, message, remedies, suggestions = [], details }: ErrorPayload) {
    super(code, message, { details });
    this.remedies = remedies;
    this.suggestions = suggestions;
  }
}

/**
 * Thrown when the server does not prove that it knows the secret: it closed the connection, sent a
 * wrong proof or timed out. The secret was not sent.
 */
export class UnprovenError extends CodedError<'E_UNPROVEN'> {
  constructor() {
    super('E_UNPROVEN', 'the process at that address could not prove that it knows the secret');
  }
}

/**
 * Requires the server to prove knowledge of the secret within `withinMs`. The `secret` function is
 * not called until the server responds.
 */
type ProofOptions = { readonly secret: () => string; readonly withinMs: number };

type SendOptions = {
  readonly onEvent?: (event: unknown) => void;
  readonly signal?: AbortSignal | undefined;
  /** The wire format, which must match the server's. */
  readonly form?: CallCodec;
  readonly proof?: ProofOptions;
};

/**
 * Connects to the server, then sends the call that `buildCall` returns. Rejects with `CallError` if
 * the server returns an error, and with `UnprovenError` if a required proof does not arrive.
 * Otherwise it rejects with the connection's error, which is ECONNRESET if the connection closes
 * before the response.
 */
export function sendCall(
  path: string,
  buildCall: () => Call,
  options: SendOptions = {},
): Promise<unknown> {
  const { onEvent, signal, form: codec = defaultCodec, proof } = options;
  // A signal that is already aborted does not notify listeners that are added later.
  if (signal?.aborted === true) return Promise.reject(new Error('cancelled'));
  return new Promise((resolve, reject) => {
    const socketPath = shortenSocketPath(path);
    const socket = connect(socketPath.path);
    const cancel = (): void => void socket.destroy(new Error('cancelled'));
    signal?.addEventListener('abort', cancel, { once: true });
    const send = (): void => {
      try {
        socket.write(`${JSON.stringify(codec.writeCall(buildCall()))}\n`);
      } catch (error) {
        socket.destroy(error as Error);
      }
    };
    const handshake = proof === undefined ? undefined : new Handshake(socket, proof);
    socket.on('connect', () => (handshake === undefined ? send() : handshake.sendChallenge()));
    socket.on('error', (error) => {
      const isConnectionLost = ['ECONNRESET', 'EPIPE'].includes(systemErrorCode(error) ?? '');
      reject(isConnectionLost && handshake?.isVerified === false ? new UnprovenError() : error);
    });
    socket.on('close', () => {
      socketPath.release();
      signal?.removeEventListener('abort', cancel);
      if (handshake?.isVerified === false) reject(new UnprovenError());
      reject(new CodedError('ECONNRESET', 'the connection was closed before the response arrived'));
    });
    readLines(socket, responseLengthMax, (text) => {
      if (handshake?.isVerified === false) {
        if (handshake.verifyProof(text)) send();
        return;
      }
      const line = codec.readLine(JSON.parse(text));
      if (line.kind === 'event') {
        onEvent?.(line.event);
        return;
      }
      if (line.kind === 'result') resolve(line.result);
      else reject(new CallError(line));
      socket.destroy();
    });
  });
}

/**
 * The caller's side of the challenge. Closes the connection if the server fails to prove that it
 * knows the secret.
 */
class Handshake {
  isVerified = false;
  readonly #socket: Socket;
  readonly #proof: ProofOptions;
  readonly #challenge = randomBytes(32).toString('hex');

  constructor(socket: Socket, proof: ProofOptions) {
    this.#socket = socket;
    this.#proof = proof;
  }

  sendChallenge(): void {
    this.#socket.write(`${JSON.stringify({ challenge: this.#challenge })}\n`);
    this.#socket.setTimeout(this.#proof.withinMs, () => {
      if (!this.isVerified) this.#socket.destroy();
    });
  }

  verifyProof(line: string): boolean {
    try {
      const expected = JSON.stringify({
        proof: computeProof(this.#proof.secret(), this.#challenge),
      });
      this.isVerified = line === expected;
      if (!this.isVerified) this.#socket.destroy();
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
    return this.isVerified;
  }
}

/** Calls `onLine` for each complete line, but never after the socket is destroyed. */
function readLines(socket: Socket, lineLengthMax: number, onLine: (line: string) => void): void {
  let partialLine = '';
  socket.setEncoding('utf8');
  socket.on('data', (chunk: string) => {
    const lines = (partialLine + chunk).split('\n');
    partialLine = lines.pop() ?? '';
    if (partialLine.length > lineLengthMax) socket.destroy();
    for (const line of lines) if (!socket.destroyed) onLine(line);
  });
}
