// The options of the workloads for the user's own service, and their validation.
import { isNodeRef, toNodeNames } from '../arguments/node-arguments.js';
import type { NodeRef } from '../arguments/node-arguments.js';
import { reject } from './service-calls.js';
import type { CallContext } from './service-calls.js';

export const defaultTimeoutMs = 3_000;
const clientsMax = 1_000;

export type ClientOptions = {
  /** The nodes that run the service. Each client stays with one of them, and passes it to its calls as `node`. */
  readonly nodes?: readonly NodeRef[] | undefined;
  /** The number of concurrent calls. Each of `nodes` gets at least one client. Default: 4. */
  readonly clients?: number;
  /** The timeout for each call. Default: 3,000. */
  readonly timeoutMs?: number;
  /** The maximum number of calls per second, across all clients. */
  readonly rate?: number | undefined;
  /** Lets `runFaults` verify each round. `read` must then change nothing, and work while other calls write. */
  readonly isReadRepeatable?: boolean | undefined;
  /**
   * Returns the node that `context.node` regards as the primary, those of all shards, or null. This option
   * requires `nodes`.
   */
  readonly findPrimary?:
    | ((context: CallContext) => Promise<NodeRef | readonly NodeRef[] | null>)
    | undefined;
};

type ReadIds = (context: CallContext) => Promise<Iterable<number | string | bigint>>;

export type SetWorkloadOptions = ClientOptions & {
  /**
   * Stores `id` in the service. The write counts as acknowledged when the promise resolves. If the function
   * throws or times out, the write's outcome is unknown.
   */
  readonly add: (id: number, context: CallContext) => Promise<unknown>;
  /**
   * Returns all stored IDs, including duplicates. It is retried if it throws or times out. It may remove the IDs, as
   * from a queue, but missing IDs then prove no loss after an attempt that threw or timed out.
   */
  readonly read: ReadIds;
  /** The timeout for `read`, which may need long to drain a queue. Default: `timeoutMs`. */
  readonly readTimeoutMs?: number | undefined;
  /** Returns the IDs in the local copy of the data on `context.node`. This option requires the `nodes` option. */
  readonly readCopy?: ReadIds | undefined;
};

export type RegisterWorkloadOptions = ClientOptions & {
  /** Returns the key's value, or null if the key does not exist. */
  readonly read: (key: string, context: CallContext) => Promise<number | string | bigint | null>;
  /**
   * Sets `key` to `value`. The write counts as acknowledged when the promise resolves. If the function throws
   * or times out, the write's outcome is unknown.
   */
  readonly write: (key: string, value: number, context: CallContext) => Promise<unknown>;
  /** Writes `value` if the key's value is `expected`, and returns whether it did. */
  readonly compareAndSwap?:
    | ((key: string, expected: number, value: number, context: CallContext) => Promise<boolean>)
    | undefined;
  /** Determines the order of reads and writes. */
  readonly seed?: number | undefined;
};

export type ResolvedClientOptions = Omit<ClientOptions, 'nodes'> &
  Required<Pick<ClientOptions, 'clients' | 'timeoutMs'>> & {
    readonly nodes?: readonly string[] | undefined;
  };

/** Whether the options of a workload have functions that call the user's service. */
export function isForService(
  options: object,
): options is SetWorkloadOptions | RegisterWorkloadOptions {
  return 'add' in options || 'read' in options || 'write' in options;
}

/**
 * Validates the options of a set workload, and applies the defaults. Throws `ClusterError` E_USAGE. Even the
 * types are validated, because test runners do not check them.
 */
export function resolveSetOptions(
  options: SetWorkloadOptions,
): Omit<SetWorkloadOptions, 'nodes'> & ResolvedClientOptions {
  const { add, read, readCopy, readTimeoutMs, ...others } = options;
  if (typeof add !== 'function') reject('add must be a function that stores one ID', add);
  if (typeof read !== 'function') reject('read must be a function that returns all IDs', read);
  if (readCopy !== undefined && typeof readCopy !== 'function')
    reject("readCopy must be a function that returns the IDs of one node's copy", readCopy);
  if (readCopy !== undefined && others.nodes === undefined)
    reject('with readCopy, nodes must list the nodes that have a copy', others.nodes);
  if (readTimeoutMs !== undefined && !(Number.isFinite(readTimeoutMs) && readTimeoutMs > 0))
    reject('readTimeoutMs must be a positive number', readTimeoutMs);
  const rule = 'with add and read, the other options are readCopy, readTimeoutMs';
  return { add, read, readCopy, readTimeoutMs, ...resolveClientOptions(others, rule) };
}

/** Validates the options of a register workload, and applies the defaults. Throws `ClusterError` E_USAGE. */
export function resolveRegisterOptions(
  options: RegisterWorkloadOptions,
): Omit<RegisterWorkloadOptions, 'nodes'> & ResolvedClientOptions {
  const { read, write, compareAndSwap, seed, ...others } = options;
  if (typeof write !== 'function') reject('write must be a function that sets a key', write);
  if (typeof read !== 'function')
    reject("read must be a function that returns a key's value", read);
  if (compareAndSwap !== undefined && typeof compareAndSwap !== 'function')
    reject('compareAndSwap must be a function', compareAndSwap);
  const rule = 'with read and write, the other options are compareAndSwap, seed';
  return { read, write, compareAndSwap, seed, ...resolveClientOptions(others, rule) };
}

/**
 * Validates the options that both workloads share, and applies the defaults. `optionsRule` is the start of
 * the error message for an unknown option.
 */
function resolveClientOptions(options: ClientOptions, optionsRule: string): ResolvedClientOptions {
  const {
    nodes,
    clients = 4,
    timeoutMs = defaultTimeoutMs,
    rate,
    isReadRepeatable,
    findPrimary,
    ...others
  } = options;
  if (nodes !== undefined && !(Array.isArray(nodes) && nodes.length > 0 && nodes.every(isNodeRef)))
    reject("nodes must be a list of names, such as ['w1', 'w2']", nodes);
  if (!Number.isInteger(clients) || clients < 1 || clients > clientsMax)
    reject(`clients must be an integer from 1 to ${clientsMax}`, clients);
  if (!Number.isFinite(timeoutMs) || timeoutMs <= 0)
    reject('timeoutMs must be a positive number', timeoutMs);
  if (rate !== undefined && !(rate > 0)) reject('rate must be a positive number', rate);
  if (isReadRepeatable !== undefined && typeof isReadRepeatable !== 'boolean')
    reject('isReadRepeatable must be true or false', isReadRepeatable);
  if (findPrimary !== undefined && typeof findPrimary !== 'function')
    reject("findPrimary must be a function that returns a node's name", findPrimary);
  if (findPrimary !== undefined && nodes === undefined)
    reject('with findPrimary, nodes must list the nodes of the service', nodes);
  for (const name of Object.keys(others))
    reject(
      `${optionsRule}, isReadRepeatable, findPrimary, nodes, rate, clients and timeoutMs`,
      name,
    );
  return {
    nodes: nodes && toNodeNames(nodes),
    clients: Math.max(clients, nodes?.length ?? 0),
    timeoutMs,
    rate,
    isReadRepeatable,
    findPrimary,
  };
}
