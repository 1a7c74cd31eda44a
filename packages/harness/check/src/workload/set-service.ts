// The boundary between a set workload and the user's code: validates its options and results,
// limits the duration of its calls, and describes its errors.
import { inspect } from 'node:util';
import { ClusterError, errorMessage, systemClock, systemErrorCode } from '@corral/kit';

const clientsMax = 1_000;
const errorLengthMax = 1_000;

/** `signal` aborts when the workload stops waiting for the call. */
type CallContext = { readonly signal: AbortSignal };

export type SetWorkloadOptions = {
  /** Stores `id`. Resolving acknowledges the write. If it throws or times out, the write is indeterminate. */
  readonly add: (id: number, context: CallContext) => Promise<unknown>;
  /** Returns all stored IDs, including duplicates. It is retried if it throws or times out. */
  readonly read: (context: CallContext) => Promise<Iterable<number | string | bigint>>;
  /** The number of concurrent calls of `add`. Default: 4. */
  readonly clients?: number;
  /** The timeout for each `add`. Default: 3,000. */
  readonly timeoutMs?: number;
};

export type CallResult =
  | { readonly kind: 'ok'; readonly value: unknown }
  | { readonly kind: 'error' | 'timeout'; readonly failure: string };

/** Applies the defaults. Throws `ClusterError` E_USAGE, because test runners do not type-check. */
export function resolveSetOptions(options: SetWorkloadOptions): Required<SetWorkloadOptions> {
  const { add, read, clients = 4, timeoutMs = 3_000, ...others } = options;
  if (typeof add !== 'function') reject('add must be a function that stores one ID', add);
  if (typeof read !== 'function') reject('read must be a function that returns all IDs', read);
  if (!Number.isInteger(clients) || clients < 1 || clients > clientsMax)
    reject(`clients must be an integer from 1 to ${clientsMax}`, clients);
  if (!Number.isFinite(timeoutMs) || timeoutMs <= 0)
    reject('timeoutMs must be a positive number', timeoutMs);
  for (const name of Object.keys(others))
    reject('with add and read, the other options are clients and timeoutMs', name);
  return { add, read, clients, timeoutMs };
}

/** Never rejects, and ignores a result that arrives after the timeout. */
export async function callService(
  call: (context: CallContext) => unknown,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<CallResult> {
  const abandoned = new AbortController();
  const settled = new AbortController();
  const timeout = { kind: 'timeout', failure: `no response within ${timeoutMs} ms` } as const;
  const endOfWait = signal ? AbortSignal.any([settled.signal, signal]) : settled.signal;
  const result = await Promise.race<CallResult>([
    systemClock.sleep(timeoutMs, { signal: endOfWait }).then(
      () => timeout,
      () => timeout,
    ),
    new Promise((resolve) => resolve(call({ signal: abandoned.signal }))).then(
      (value) => ({ kind: 'ok', value }),
      (error: unknown) => ({ kind: 'error', failure: describeError(error) }),
    ),
  ]);
  settled.abort();
  if (result === timeout) abandoned.abort();
  return result;
}

/** Converts the result of `read` to text, without blank lines. Throws `ClusterError` E_USAGE. */
export function parseIds(result: unknown): readonly string[] {
  if (typeof result !== 'object' || result === null || !(Symbol.iterator in result))
    reject('read must return an array or another iterable of IDs', result);
  return Array.from(result as Iterable<unknown>, (id) => {
    if (typeof id !== 'number' && typeof id !== 'string' && typeof id !== 'bigint')
      reject('each ID from read must be a number, a string or a bigint', id);
    return String(id).trim();
  }).filter((id) => id !== '');
}

/** Includes the code and the cause, because a message such as "fetch failed" gives no reason. */
function describeError(error: unknown): string {
  const causes = error instanceof Error && error.cause !== undefined ? [error.cause] : [];
  const members: readonly unknown[] = error instanceof AggregateError ? error.errors : [];
  return [error, ...causes, ...members]
    .map((part) => {
      if (!(part instanceof Error)) return typeof part === 'string' ? part : formatValue(part);
      const [message, code = ''] = [errorMessage(part).trim(), systemErrorCode(part)];
      return message.includes(code) ? message : `${message} (${code})`;
    })
    .join(': ')
    .slice(0, errorLengthMax);
}

function reject(rule: string, value: unknown): never {
  throw new ClusterError('E_USAGE', `workload: ${rule}, not ${formatValue(value)}`);
}

function formatValue(value: unknown): string {
  return inspect(value, { depth: 0, breakLength: Infinity, maxStringLength: 200 });
}

/** `fetch` and `cluster.exec` resolve on a failure too, which must not count as an acknowledgment. */
export function requireSuccess(result: unknown): void {
  const { ok, status, code, stdout, stderr } = (result ?? {}) as Readonly<Record<string, unknown>>;
  // The responses of packages such as undici and node-fetch are not instances of `Response`.
  if (ok === false && typeof status === 'number') throw new Error(`HTTP status ${status}`);
  if (typeof code !== 'number' || typeof stdout !== 'string' || typeof stderr !== 'string') return;
  if (code !== 0) throw new Error(`exit code ${code}: ${stderr.trim() || stdout.trim()}`);
}
