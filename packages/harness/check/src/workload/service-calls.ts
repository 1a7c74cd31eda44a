// The boundary between a workload and the user's code: validates its results,
// limits the duration of its calls, and describes its errors.
import { inspect } from 'node:util';
import { ClusterError, backoff, errorMessage, systemErrorCode, truncateAtWord } from '@corral/kit';
import { hold, openScope, startTimeLimit } from './waits.js';

const errorLengthMax = 1_000;
const retryBackoff = { firstMs: 5, maxMs: 100 };
/** The extra time of each call, in milliseconds. It is kept outside the context, which is public. */
const extensions = new WeakMap<CallContext, number>();

export type CallContext = {
  /** Aborts when the workload stops waiting for the call. */
  readonly signal: AbortSignal;
  /** The node that the call should use. It is available only if the workload has `nodes`. */
  readonly node: string;
};

/** The user's code has broken the workload's rules. This ends the workload, and says nothing about the service. */
export class ContractError extends ClusterError {}

/** A call has failed, and certainly had no effect. */
export class NoEffectError extends Error {}

type CallResult<T> =
  | { readonly kind: 'ok'; readonly value: T }
  | { readonly kind: 'error' | 'no-effect' | 'timeout'; readonly failure: string };

/**
 * Calls one of the user's functions with a timeout, and returns its value or its failure. Rejects only with
 * `ContractError`, and ignores a result that arrives after the timeout.
 */
export async function callService<T>(
  call: (context: CallContext) => T | Promise<T>,
  timeoutMs: number,
  signal?: AbortSignal,
  node?: string,
): Promise<CallResult<T>> {
  const abandoned = new AbortController();
  const context = createContext(abandoned.signal, node);
  using endOfWait = openScope(signal);
  const timeOut = async (): Promise<CallResult<T>> => {
    let limitMs = 0;
    for (let waitMs = timeoutMs; waitMs > 0; waitMs = extensions.get(context) ?? 0) {
      extensions.delete(context);
      limitMs += waitMs;
      await hold(waitMs, endOfWait.signal);
    }
    return { kind: 'timeout', failure: `no response within ${limitMs} ms` };
  };
  const result = await Promise.race<CallResult<T>>([
    timeOut(),
    new Promise<T>((resolve) => resolve(call(context))).then(
      (value) => ({ kind: 'ok', value }),
      (error: unknown) => {
        if (error instanceof ContractError) throw error;
        const kind = error instanceof NoEffectError ? 'no-effect' : 'error';
        return { kind, failure: describeError(error) };
      },
    ),
  ]);
  if (result.kind === 'timeout') abandoned.abort();
  return result;
}

/** Adds time that is not the service's, such as the start of a client, to the timeout of a running call. */
export function extendTimeout(context: CallContext, extraMs: number): void {
  extensions.set(context, (extensions.get(context) ?? 0) + Math.ceil(extraMs));
}

function createContext(signal: AbortSignal, node: string | undefined): CallContext {
  if (node !== undefined) return { signal, node };
  // Without a node, reading `context.node` throws a usage error. The getter is not enumerable, so that the
  // user's code can still spread the context into the options of `fetch`.
  return Object.defineProperty({ signal } as CallContext, 'node', {
    get: () => reject('for a call to use its node, nodes must list the nodes of the service', node),
  });
}

export type RetryOptions = {
  /** How the timeout error names the call. Default: "the final read". */
  readonly what?: string;
  /** The attempts go to these nodes in turn. */
  readonly nodes?: readonly string[] | undefined;
  /** The timeout of the first attempt on each node. After those, it doubles whenever an attempt times out. */
  readonly timeoutMs: number;
  readonly withinMs: number;
  /** This many attempts run to their end even after `withinMs`. Default: one for each of `nodes`. */
  readonly attemptsMin?: number | undefined;
  /** Lets every attempt run to its end, because one that is cut short may have had an effect. */
  readonly finishesAttempts?: boolean;
  readonly signal?: AbortSignal | undefined;
};

/** Repeats `call` until it succeeds. Rejects with `ClusterError` E_TIMEOUT after `withinMs`. */
export async function retryCall<T>(
  call: (context: CallContext) => Promise<T>,
  options: RetryOptions,
): Promise<T> {
  const { what = 'the final read', nodes, withinMs, signal } = options;
  const { attemptsMin = nodes?.length ?? 0 } = options;
  using limit = startTimeLimit(withinMs, signal);
  const { signal: untilTimeUp } = limit;
  const delays = backoff(retryBackoff);
  let { timeoutMs } = options;
  const failures = new Map<string | undefined, string>();
  let lastFailure = 'no response';
  for (let i = 0; i < attemptsMin || !untilTimeUp.aborted; i += 1) {
    signal?.throwIfAborted();
    const node = nodes?.[i % nodes.length];
    const endOfWait = i < attemptsMin || options.finishesAttempts === true ? signal : untilTimeUp;
    const result = await callService(call, timeoutMs, endOfWait, node);
    if (result.kind === 'ok') return result.value;
    if (endOfWait?.aborted === true) break;
    // A timeout may mean a dead connection, which needs a retry, or a read of many IDs, which needs more
    // time. Retrying with twice the timeout handles both. Every node gets its turn first, so that nodes
    // that hang cannot use up the time.
    if (result.kind === 'timeout' && i + 1 >= (nodes?.length ?? 0)) timeoutMs *= 2;
    // The rejection of a replica must not hide the primary's error.
    failures.set(node, result.failure);
    lastFailure = [...new Set(failures.values())].join('; ');
    await hold(delays.next(), untilTimeUp);
  }
  signal?.throwIfAborted();
  throw new ClusterError(
    'E_TIMEOUT',
    `${what} did not succeed within ${withinMs} ms; last error: ${lastFailure}`,
    { remedies: ['heal the cluster first, or pass a longer time limit to stop()'] },
  );
}

/**
 * Converts the IDs from the user's `read` function to trimmed strings, and drops empty ones. Throws
 * `ClusterError` E_USAGE if the result is not an iterable of IDs.
 */
export function parseIds(result: unknown): readonly string[] {
  if (typeof result !== 'object' || result === null || !(Symbol.iterator in result))
    reject('read must return an array or another iterable of IDs', result);
  return Array.from(result as Iterable<unknown>, (id) => {
    if (typeof id !== 'number' && typeof id !== 'string' && typeof id !== 'bigint')
      reject('each ID from read must be a number, a string or a bigint', id);
    return String(id).trim();
  }).filter((id) => id !== '');
}

/**
 * Formats an error from the user's code. Includes the code and the cause, because a message such as "fetch
 * failed" gives no reason.
 */
function describeError(error: unknown): string {
  const causes = error instanceof Error && error.cause !== undefined ? [error.cause] : [];
  const innerErrors: readonly unknown[] = error instanceof AggregateError ? error.errors : [];
  const text = [error, ...causes, ...innerErrors]
    .map((part) => {
      if (!(part instanceof Error)) return typeof part === 'string' ? part : formatValue(part);
      const [message, code = ''] = [errorMessage(part).trim(), systemErrorCode(part)];
      return message.includes(code) ? message : `${message} (${code})`;
    })
    .join(': ');
  return truncateAtWord(text, errorLengthMax);
}

export function reject(rule: string, value: unknown): never {
  throw new ContractError('E_USAGE', `workload: ${rule}, not ${formatValue(value)}`);
}

function formatValue(value: unknown): string {
  return inspect(value, { depth: 0, breakLength: Infinity, maxStringLength: 200 });
}

/**
 * Throws if `result` is an HTTP error response or the result of a failed command. `fetch` and `cluster.exec`
 * resolve even on such a failure, which must not count as an acknowledged write.
 */
export function requireSuccess(result: unknown): void {
  const { ok, status, code, stdout, stderr } = (result ?? {}) as Readonly<Record<string, unknown>>;
  // Recognize an HTTP response by its fields. The responses of packages such as undici and node-fetch are not
  // instances of `Response`.
  if (ok === false && typeof status === 'number') throw new Error(`HTTP status ${status}`);
  if (typeof code !== 'number' || typeof stdout !== 'string' || typeof stderr !== 'string') return;
  if (code !== 0) throw new Error(`exit code ${code}: ${stderr.trim() || stdout.trim()}`);
}
