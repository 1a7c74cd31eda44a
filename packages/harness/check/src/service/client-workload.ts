// Translates between a workload's calls and the requests of the user's client program.
import { ClusterError } from '@corral/kit';
import type { Gap } from '../report/facts.js';
import {
  ContractError,
  NoEffectError,
  callService,
  parseIds,
  retryCall,
} from '../workload/service-calls.js';
import type { CallContext } from '../workload/service-calls.js';
import type { RegisterWorkloadOptions, SetWorkloadOptions } from '../workload/service-options.js';
import { eventually } from '../workload/waits.js';
import type { ClientPool } from './client-pool.js';
import type { ClientResponse } from './client-process.js';
import { describeResponseError } from './error-summary.js';

export const serviceWorkloadNames = ['set', 'register'] as const;

export type ServiceWorkloadName = (typeof serviceWorkloadNames)[number];

export type ClientWorkload = {
  readonly calls: SetWorkloadOptions | RegisterWorkloadOptions;
  /** Whether the service still has data from an earlier run. The calls leave that data out. */
  readonly hasOldData: boolean;
  readonly gaps: readonly Gap[];
  /** Set if the client has declared that its service has no primary. */
  readonly hasNoPrimary?: boolean;
  /** Reads the set until that succeeds. Absent unless the read is repeatable. Throws like `prepareWorkload`. */
  readonly testRead?: () => Promise<unknown>;
};

type PrepareOptions = {
  readonly workload: ServiceWorkloadName;
  readonly nodes: readonly string[];
  /** Set if the client may ignore its node, so that an error must not name it. */
  readonly mayIgnoreNode?: boolean;
  /** Set if `nodes` may turn out not to be replicas. */
  readonly areReplicasGuessed?: boolean;
  readonly seed: number;
  /** The limit for each of the first requests, including its retries. */
  readonly withinMs: number;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
};

type Pool = Pick<ClientPool, 'send'>;
type Request = { readonly op: string; readonly [field: string]: unknown };

/** A write, and the read that has to return it. */
type Marker = {
  readonly write: Request;
  readonly read: Request;
  readonly isVisible: (result: unknown) => boolean;
};

export const copiesGap = "each node's copy";

/** Each run writes this register first, so a later run can tell whether the service has kept its data. */
const markerKey = 'corral';

/**
 * Waits until the service responds, and finds out which optional requests the client supports. Throws
 * `ClusterError` E_TIMEOUT if a request never succeeds.
 */
export async function prepareWorkload(
  pool: Pool,
  options: PrepareOptions,
): Promise<ClientWorkload> {
  // The client declares its features, because an older client may crash on a request that it does not know.
  const { features } = await sendOptional(pool, { op: 'setup' }, options);
  const declares = (feature: string): boolean =>
    Array.isArray(features) && features.includes(feature);
  if (declares('primary') && declares('no-primary'))
    throw new ContractError(
      'E_USAGE',
      'the client lists both "primary" and "no-primary" in its features',
    );
  const isSet = options.workload === 'set';
  // The clients of a register read it all the time.
  const isReadRepeatable = !isSet || declares('repeatable-read');
  const workload = await (isSet ? prepareSet(pool, options) : prepareRegister(pool, options));
  const findPrimary = (context: CallContext) =>
    call(pool, { op: 'primary' }, context) as Promise<string | readonly string[] | null>;
  const calls = {
    ...workload.calls,
    isReadRepeatable,
    // A read that drains a queue cannot start over, so it gets all the time at once.
    ...(!isReadRepeatable && { readTimeoutMs: Math.max(options.timeoutMs, options.withinMs) }),
    findPrimary: declares('primary') ? findPrimary : undefined,
  };
  const testRead = async () => parseIds(await callUntilOk(pool, { op: 'read' }, options));
  return {
    ...workload,
    calls,
    hasNoPrimary: declares('no-primary'),
    ...(isSet && isReadRepeatable && { testRead }),
  };
}

async function prepareSet(pool: Pool, options: PrepareOptions): Promise<ClientWorkload> {
  const oldIds = new Set(parseIds(await callUntilOk(pool, { op: 'read' }, options)));
  // Try `read-copy` on every node, not just on one. This also keeps the faults from starting while a replica
  // is still being set up.
  const supportByNode = await Promise.all(
    options.nodes.map((node) =>
      isSupported(pool, { op: 'read-copy' }, { ...options, nodes: [node] }),
    ),
  );
  const readsCopies = !supportByNode.includes(false);
  const lacking = options.nodes.filter((_, i) => supportByNode[i] === false);
  const where = supportByNode.includes(true) ? ` on ${lacking.join(' ')}` : '';
  const readWith = (op: string) => async (context: CallContext) =>
    parseIds(await call(pool, { op }, context)).filter((id) => !oldIds.has(id));
  const hasOldData = oldIds.size > 0;
  for (const op of readsCopies ? ['read', 'read-copy'] : ['read'])
    await requireReplicas(pool, options, () => {
      // The IDs of a workload start at 1,000. These ones count as old data.
      let value = 1;
      while (oldIds.has(String(value))) value += 1;
      oldIds.add(String(value));
      const isVisible = (ids: unknown): boolean => parseIds(ids).includes(String(value));
      return { write: { op: 'add', value }, read: { op }, isVisible };
    });
  const calls: SetWorkloadOptions = {
    add: async (value, context) => {
      if (oldIds.has(String(value))) throw new NoEffectError('an earlier run has added this ID');
      await call(pool, { op: 'add', value }, context);
    },
    read: readWith('read'),
    readCopy: readsCopies ? readWith('read-copy') : undefined,
  };
  return {
    calls,
    hasOldData,
    gaps: readsCopies
      ? []
      : [{ kind: 'limit', subject: copiesGap, reason: `the client has no read-copy${where}` }],
  };
}

/** The workload validates the values that these calls return. */
async function prepareRegister(pool: Pool, options: PrepareOptions): Promise<ClientWorkload> {
  const marker = await callUntilOk(pool, { op: 'read', key: markerKey }, options);
  await callUntilOk(pool, { op: 'write', key: markerKey, value: 1 }, options);
  const canSwap = await isSupported(
    pool,
    { op: 'cas', key: markerKey, expected: 1, value: 2 },
    options,
  );
  let lastValue = 2;
  await requireReplicas(pool, options, () => {
    const value = (lastValue += 1);
    const isVisible = (result: unknown): boolean => String(result) === String(value);
    return {
      write: { op: 'write', key: markerKey, value },
      read: { op: 'read', key: markerKey },
      isVisible,
    };
  });
  const calls: RegisterWorkloadOptions = {
    seed: options.seed,
    read: (key, context) => call(pool, { op: 'read', key }, context) as Promise<number | null>,
    write: async (key, value, context) => {
      await call(pool, { op: 'write', key, value }, context);
    },
    compareAndSwap: canSwap
      ? (key, expected, value, context) =>
          call(pool, { op: 'cas', key, expected, value }, context) as Promise<boolean>
      : undefined,
  };
  return {
    calls,
    hasOldData: marker !== null,
    gaps: canSwap
      ? []
      : [{ kind: 'limit', subject: 'compare-and-swap', reason: 'the client has no cas' }],
  };
}

/**
 * Throws if one of the guessed replicas never returns a write that another has acknowledged. Each write would
 * otherwise look lost. A node that rejects the requests may be a replica, and causes no such finding.
 */
async function requireReplicas(
  pool: Pool,
  { nodes, areReplicasGuessed = false, timeoutMs, withinMs, signal }: PrepareOptions,
  createMarker: () => Marker,
): Promise<void> {
  const send = (request: Request, node: string) =>
    callService((context) => call(pool, request, context), timeoutMs, signal, node);
  for (const reader of areReplicasGuessed ? nodes : []) {
    for (const writer of nodes.filter((node) => node !== reader)) {
      const { write, read, isVisible } = createMarker();
      if ((await send(write, writer)).kind !== 'ok') continue;
      const isSettled = async (): Promise<boolean> => {
        const result = await send(read, reader);
        return result.kind !== 'ok' || isVisible(result.value);
      };
      if (await eventually(isSettled, withinMs, signal)) break;
      signal?.throwIfAborted();
      throw new ClusterError(
        'E_FAILED',
        `cannot start the check: ${writer} and ${reader} run the same program, but seem not to be replicas: "${read.op}" on ${reader} does not return a write via ${writer}`,
        { remedies: ['name the replicas that the client uses with --unit'] },
      );
    }
  }
}

async function call(pool: Pool, request: Request, context: CallContext): Promise<unknown> {
  return unwrap(request, await pool.send(request, context));
}

function callUntilOk(pool: Pool, request: Request, options: PrepareOptions): Promise<unknown> {
  return retryFirst(request, (context) => call(pool, request, context), options);
}

async function isSupported(
  pool: Pool,
  request: Request,
  options: PrepareOptions,
): Promise<boolean> {
  return (await sendOptional(pool, request, options)).type !== 'unsupported';
}

/** Sends an optional request until it succeeds, or until the client responds that it is unsupported. */
function sendOptional(
  pool: Pool,
  request: Request,
  options: PrepareOptions,
): Promise<ClientResponse> {
  const attempt = async (context: CallContext): Promise<ClientResponse> => {
    const response = await pool.send(request, context);
    if (response.type !== 'unsupported') unwrap(request, response);
    return response;
  };
  return retryFirst(request, attempt, options);
}

function retryFirst<T>(
  { op }: Request,
  attempt: (context: CallContext) => Promise<T>,
  options: PrepareOptions,
): Promise<T> {
  const isNodeKnown = options.mayIgnoreNode !== true || op === 'read-copy';
  const what = `the client's first "${op}"${isNodeKnown ? ` on ${options.nodes.join(' or ')}` : ''}`;
  return retryCall(attempt, {
    ...options,
    what,
    // The first attempt alone may use up the time, because it includes the client's start.
    attemptsMin: options.nodes.length + 1,
  });
}

function unwrap({ op }: Request, response: ClientResponse): unknown {
  const { type, value } = response;
  if (type === 'ok') return value;
  if (type === 'unsupported' && op === 'primary')
    throw new ContractError(
      'E_USAGE',
      'the client lists "primary" in its features, but does not support that request',
    );
  if (type === 'unsupported') {
    throw new ContractError(
      'E_USAGE',
      `the client does not support "${op}", which the workload needs`,
      {
        remedies: [
          'choose the workload that the client implements: --workload set or --workload register',
        ],
      },
    );
  }
  const message = describeResponseError(response);
  throw type === 'fail' ? new NoEffectError(message) : new Error(message);
}
