// Calls between programs of one machine over a Unix socket. The caller sends one line of JSON, the name of the
// call and its words; back come lines of JSON: events, then the result or an error. A caller that closes the
// connection cancels its call. Programs of another version speak so, too: the forms of the lines stay.
//
// Any program can listen where the server is not. A caller with a secret therefore sends a challenge first, and says
// the secret only to a server that has answered with a proof of knowing it.
import { createHmac, randomBytes } from 'node:crypto';
import { closeSync, constants, openSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { basename, dirname } from 'node:path';
import { CodedError, errorMessage, systemErrorCode } from '../errors/errors.js';
import type { Remedy } from '../errors/remedies.js';

/** A change of code comes as one line. The server closes the connection on a longer call. */
export const callMax = 4 * 1024 * 1024;
/** No answer is nearly as long. A caller that leaves more unread has been stopped, and is let go. */
const answerMax = 32 * 1024 * 1024;

export type Call = {
  readonly method: string;
  readonly params: Readonly<Record<string, unknown>>;
  readonly secret?: string;
};

type Failure = {
  readonly code: string;
  readonly message: string;
  /** Those of another version are taken as they are. */
  readonly remedies: readonly Remedy[];
  readonly details: Readonly<Record<string, unknown>>;
};

export type AnswerLine =
  | { readonly kind: 'event'; readonly event: unknown }
  | { readonly kind: 'result'; readonly result: unknown }
  | ({ readonly kind: 'error' } & Failure);

/** How a call and its answer are written as JSON. */
export type CallForm = {
  writeCall(call: Call): unknown;
  /** Undefined for what is no call. */
  readCall(json: unknown): Call | undefined;
  writeLine(line: AnswerLine): unknown;
  readLine(json: unknown): AnswerLine;
};

const usualForm: CallForm = {
  writeCall: (call) => call,
  readCall(json) {
    const { method, params, secret } = json as Partial<Call>;
    if (typeof method !== 'string') return undefined;
    return { method, params: params ?? {}, ...(secret === undefined ? {} : { secret }) };
  },
  writeLine: (line) => line,
  readLine: (json) => json as AnswerLine,
};

export type CallContext = {
  /** Aborted when the caller is gone. */
  readonly signal: AbortSignal;
  /** False while the caller reads more slowly than it is told. */
  readonly emit: (event: unknown) => boolean;
  /** Calls back each time that a slow caller has read all. */
  readonly onRead: (listener: () => void) => void;
};

export type CallHandler = (call: Call, context: CallContext) => Promise<unknown>;

export type CallServer = {
  /** Ends all connections, also those whose call goes on. */
  close(): Promise<void>;
};

type ServeOptions = {
  /** A caller that does not know it is told nothing but a proof. */
  readonly secret?: string;
  readonly form?: CallForm;
};

/** Rejects with EADDRINUSE when another program listens there. */
export async function serveCalls(
  path: string,
  handler: CallHandler,
  options: ServeOptions = {},
): Promise<CallServer> {
  const sockets = new Set<Socket>();
  // Some callers close their side behind the call, and wait.
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    serveOne(socket, handler, options);
  });
  const place = shortPath(path);
  try {
    await new Promise<void>((resolve, reject) => {
      server.on('error', reject);
      server.listen(place.path, resolve);
    });
  } catch (error) {
    place.release();
    throw error;
  }
  return {
    close: () =>
      new Promise((resolve) => {
        server.close(() => {
          place.release();
          resolve();
        });
        for (const socket of sockets) socket.destroy();
      }),
  };
}

function serveOne(socket: Socket, handler: CallHandler, options: ServeOptions): void {
  const { secret, form = usualForm } = options;
  const gone = new AbortController();
  const write = (line: AnswerLine): boolean => {
    if (!socket.destroyed) socket.write(`${JSON.stringify(form.writeLine(line))}\n`);
    if (socket.writableLength > answerMax) socket.destroy();
    return !socket.writableNeedDrain;
  };
  const context: CallContext = {
    signal: gone.signal,
    emit: (event) => write({ kind: 'event', event }),
    onRead: (listener) => void socket.on('drain', listener),
  };
  const answer = async (text: string): Promise<void> => {
    const call = parseCall(text, form);
    if (secret !== undefined && call?.secret !== secret) {
      socket.destroy();
      return;
    }
    try {
      if (call === undefined) throw new Error('this is not a valid request');
      write({ kind: 'result', result: (await handler(call, context)) ?? null });
    } catch (error) {
      write({ kind: 'error', ...failureOf(error) });
    }
    socket.end();
  };
  let isAsked = false;
  let isProven = secret === undefined;
  socket.on('error', () => undefined);
  const leave = (): void => gone.abort(new Error('the caller is gone'));
  socket.on('close', leave);
  socket.on('end', () => {
    leave();
    if (!isAsked) socket.destroy();
  });
  readLines(socket, callMax, (text) => {
    const challenge = isProven || isAsked ? undefined : challengeOf(text);
    if (secret !== undefined && challenge !== undefined) {
      isProven = true;
      socket.write(`${JSON.stringify({ proof: proofOf(secret, challenge) })}\n`);
      return;
    }
    if (!isAsked) void answer(text);
    isAsked = true;
  });
}

/** Undefined for a call: callers of older versions send no challenge. */
function challengeOf(text: string): string | undefined {
  try {
    const { challenge } = JSON.parse(text) as { challenge?: unknown };
    return typeof challenge === 'string' ? challenge : undefined;
  } catch {
    return undefined;
  }
}

function proofOf(secret: string, challenge: string): string {
  return createHmac('sha256', secret).update(challenge).digest('hex');
}

function parseCall(text: string, form: CallForm): Call | undefined {
  try {
    return form.readCall(JSON.parse(text));
  } catch {
    return undefined;
  }
}

function failureOf(error: unknown): Failure {
  const known: Partial<Failure> = error instanceof CodedError ? error : {};
  const { code = 'E_FAILED', remedies = [], details = {} } = known;
  return { code, message: errorMessage(error), remedies, details };
}

/** The error with which the other program answered. */
export class CallError extends CodedError {
  readonly remedies: readonly Remedy[];

  constructor({ code, message, remedies, details }: Failure) {
    super(code, message, { details });
    this.remedies = remedies;
  }
}

/** The other side was told no secret: it hung up on the challenge, gave no proof, or was silent. */
export class UnprovenError extends CodedError<'E_UNPROVEN'> {
  constructor() {
    super('E_UNPROVEN', 'the process at that address could not prove that it knows the secret');
  }
}

/** The server has to prove within that time that it knows the secret, which is read when it answers. */
type Proof = { readonly secret: () => string; readonly withinMs: number };

type SendOptions = {
  readonly onEvent?: (event: unknown) => void;
  readonly signal?: AbortSignal | undefined;
  readonly form?: CallForm;
  readonly proof?: Proof;
};

/**
 * Sends what `prepare` gives, once somebody listens. Rejects with CallError where that is the answer, with
 * UnprovenError where a proof is wanted and does not come, and else with the error of the connection: ECONNRESET when
 * it ends before the answer.
 */
export function sendCall(
  path: string,
  prepare: () => Call,
  options: SendOptions = {},
): Promise<unknown> {
  const { onEvent, signal, form = usualForm, proof } = options;
  // An abort that has been tells nobody who listens from now on.
  if (signal?.aborted === true) return Promise.reject(new Error('cancelled'));
  return new Promise((resolve, reject) => {
    const place = shortPath(path);
    const socket = connect(place.path);
    const cancel = (): void => void socket.destroy(new Error('cancelled'));
    signal?.addEventListener('abort', cancel, { once: true });
    const send = (): void => {
      try {
        socket.write(`${JSON.stringify(form.writeCall(prepare()))}\n`);
      } catch (error) {
        socket.destroy(error as Error);
      }
    };
    const doubt = proof === undefined ? undefined : new Doubt(socket, proof);
    socket.on('connect', () => (doubt === undefined ? send() : doubt.challenge()));
    socket.on('error', (error) => {
      const isLost = ['ECONNRESET', 'EPIPE'].includes(systemErrorCode(error) ?? '');
      reject(isLost && doubt?.isOver === false ? new UnprovenError() : error);
    });
    socket.on('close', () => {
      place.release();
      signal?.removeEventListener('abort', cancel);
      if (doubt?.isOver === false) reject(new UnprovenError());
      reject(new CodedError('ECONNRESET', 'the connection was closed before the response arrived'));
    });
    readLines(socket, answerMax, (text) => {
      if (doubt?.isOver === false) {
        if (doubt.isEndedBy(text)) send();
        return;
      }
      const line = form.readLine(JSON.parse(text));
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

/** Lasts until the server has proven itself; one that does not loses the connection. */
class Doubt {
  isOver = false;
  readonly #socket: Socket;
  readonly #proof: Proof;
  readonly #challenge = randomBytes(32).toString('hex');

  constructor(socket: Socket, proof: Proof) {
    this.#socket = socket;
    this.#proof = proof;
  }

  challenge(): void {
    this.#socket.write(`${JSON.stringify({ challenge: this.#challenge })}\n`);
    this.#socket.setTimeout(this.#proof.withinMs, () => {
      if (!this.isOver) this.#socket.destroy();
    });
  }

  isEndedBy(line: string): boolean {
    try {
      const expected = JSON.stringify({ proof: proofOf(this.#proof.secret(), this.#challenge) });
      this.isOver = line === expected;
      if (!this.isOver) this.#socket.destroy();
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
    return this.isOver;
  }
}

/** None comes after the end of the connection. */
function readLines(socket: Socket, lineMax: number, onLine: (line: string) => void): void {
  let rest = '';
  socket.setEncoding('utf8');
  socket.on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > lineMax) socket.destroy();
    for (const line of lines) if (!socket.destroyed) onLine(line);
  });
}

const pathBytesMax = 107;

/**
 * A name for a socket whose path is longer than the kernel takes, where Node would cut it short; good until
 * `release()`. Names that begin with NUL lie in no folder. Throws where the folder is not there. (unix(7))
 */
function shortPath(path: string): { readonly path: string; release(): void } {
  if (path.startsWith('\0') || Buffer.byteLength(path) <= pathBytesMax) {
    return { path, release: () => undefined };
  }
  const folder = openSync(dirname(path), constants.O_RDONLY | constants.O_DIRECTORY);
  return {
    path: `/proc/self/fd/${folder}/${basename(path)}`,
    release: () => closeSync(folder),
  };
}

/** The parameters of a call, which come as JSON: programs of another version may send others. */
export class CallParams {
  readonly #call: string;
  readonly #given: Readonly<Record<string, unknown>>;
  readonly #refusal: (problem: string) => Error;

  /** `refusal` makes the error for those that do not fit: "needs a string as "node" for act, but got 1". */
  constructor(
    call: string,
    given: Readonly<Record<string, unknown>>,
    refusal: (problem: string) => Error,
  ) {
    this.#call = call;
    this.#given = given;
    this.#refusal = refusal;
  }

  any(name: string): unknown {
    return this.#given[name];
  }

  text(name: string): string {
    const value = this.#given[name];
    return typeof value === 'string' ? value : this.#refuse(name, 'a string');
  }

  optionalText(name: string): string | undefined {
    return this.#isAbsent(name) ? undefined : this.text(name);
  }

  oneOf<T extends string>(name: string, values: readonly T[]): T {
    const value = this.#given[name];
    return values.find((one) => one === value) ?? this.#refuse(name, `one of ${values.join(' ')}`);
  }

  /** False where there is none. */
  flag(name: string): boolean {
    return this.optionalFlag(name) ?? false;
  }

  optionalFlag(name: string): boolean | undefined {
    if (this.#isAbsent(name)) return undefined;
    const value = this.#given[name];
    return typeof value === 'boolean' ? value : this.#refuse(name, 'true or false');
  }

  wholeNumber(name: string): number {
    const value = this.#given[name];
    return Number.isSafeInteger(value) ? (value as number) : this.#refuse(name, 'an integer');
  }

  optionalNumber(name: string): number | undefined {
    if (this.#isAbsent(name)) return undefined;
    const value = this.#given[name];
    return typeof value === 'number' ? value : this.#refuse(name, 'a number');
  }

  optionalTexts(name: string): readonly string[] | undefined {
    if (this.#isAbsent(name)) return undefined;
    const value = this.#given[name];
    const isList = Array.isArray(value) && value.every((one) => typeof one === 'string');
    return isList ? value : this.#refuse(name, 'a list of strings');
  }

  inner(name: string): CallParams {
    const value = this.#given[name];
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    return isObject
      ? new CallParams(this.#call, value as Readonly<Record<string, unknown>>, this.#refusal)
      : this.#refuse(name, 'an object');
  }

  #isAbsent(name: string): boolean {
    const value = this.#given[name];
    return value === undefined || value === null;
  }

  #refuse(name: string, needed: string): never {
    const found = JSON.stringify(this.#given[name] ?? null).slice(0, 100);
    throw this.#refusal(`needs ${needed} as "${name}" for ${this.#call}, but got ${found}`);
  }
}
