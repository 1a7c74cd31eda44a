// Sends requests to the user's client program, and starts as many processes of it as there are requests in
// flight. All requests to one process name the same node, so that the process can keep its connection.
import { systemClock } from '@corral/kit';
import type { Timer } from '@corral/kit';
import { extendTimeout } from '../workload/service-calls.js';
import type { CallContext } from '../workload/service-calls.js';
import type { PublishedAddresses } from './checked-service.js';
import { ClientProcess } from './client-process.js';
import type { ClientCommand, ClientResponse } from './client-process.js';
import type { ClientTrial } from './client-trial.js';

type PoolOptions = {
  /** The number of clients that use each node. Default: 1. */
  readonly clientsPerNode?: number;
  /** Raises the time that a process gets to start while no start has been measured. */
  readonly firstStartMs?: number;
  readonly trial?: ClientTrial | undefined;
  /** Each node's own IP address, with which a client can map a redirect to a published port. */
  readonly nodeAddresses?: Readonly<Record<string, string>>;
};

/** A process that is only slow is used again if it responds this soon after a timeout. */
const graceMs = 10_000;
/** Keeps a client that crashes on every request from occupying the processor. */
const restartDelayMs = 500;
/** The extra time for a process's first request, and how many times slower than the fastest a start may be. */
const startAllowance = { msMin: 5_000, msUnmeasured: 30_000, factor: 4 };

export class ClientPool {
  readonly #command: ClientCommand;
  readonly #addresses: PublishedAddresses;
  readonly #options: PoolOptions;
  /** All processes, with their nodes. */
  readonly #processes = new Map<ClientProcess, string>();
  /** The processes whose requests have timed out, oldest first. */
  readonly #abandoned = new Set<ClientProcess>();
  /** The processes that have no request in flight, with their nodes. */
  readonly #idle = new Map<ClientProcess, string>();
  readonly #crashedAt = new Map<string, number>();
  readonly #lastErrors = new Map<string, string>();
  readonly #broken = new AbortController();
  /** The shortest time from the start of a process to its first response. */
  #fastestStartMs = Infinity;
  #hasResponse = false;
  #hasTimeout = false;
  #crashes = 0;
  #isClosed = false;

  constructor(command: ClientCommand, addresses: PublishedAddresses, options: PoolOptions = {}) {
    this.#options = options;
    this.#command = command;
    this.#addresses = addresses;
  }

  /** Aborts with a `ContractError` when a process violates the protocol. */
  get broken(): AbortSignal {
    return this.#broken.signal;
  }

  /** How many processes have ended by themselves, and whether a node has had no response since its last crash. */
  get crashes(): { readonly count: number; readonly isOngoing: boolean } {
    return { count: this.#crashes, isOngoing: this.#crashedAt.size > 0 };
  }

  async send(request: object, context: CallContext): Promise<ClientResponse> {
    const { node, signal } = context;
    const delayMs = (this.#crashedAt.get(node) ?? -Infinity) + restartDelayMs - systemClock.now();
    if (delayMs > 0) {
      extendTimeout(context, delayMs);
      await systemClock.sleep(delayMs, { signal });
    }
    this.broken.throwIfAborted();
    if (this.#isClosed) throw new Error('the check has ended');
    // Prefer the process that has responded last, because its connection is the least likely to be stale.
    const idleClient = [...this.#idle].findLast(([, owner]) => owner === node)?.[0];
    const trialClient = this.#options.trial?.take();
    const client = idleClient ?? this.#add(node, trialClient);
    if (idleClient === undefined) extendTimeout(context, this.#startAllowanceMs);
    this.#idle.delete(client);
    const sentAt = systemClock.now();
    let killTimer: Timer | undefined;
    const abandon = (): void => {
      this.#hasTimeout = true;
      // The trial's process may still be building the program.
      if (client === trialClient) return;
      this.#abandoned.add(client);
      killTimer = systemClock.setTimer(graceMs, () => client.kill());
    };
    signal.addEventListener('abort', abandon);
    try {
      const response = await client.send({
        ...request,
        node,
        addresses: this.#addresses,
        nodeAddresses: this.#options.nodeAddresses,
      });
      this.#hasResponse = true;
      if (client !== idleClient && client !== trialClient)
        this.#fastestStartMs = Math.min(this.#fastestStartMs, systemClock.now() - sentAt);
      this.#crashedAt.delete(node);
      this.#logError(node, response);
      this.#idle.set(client, node);
      return response;
    } finally {
      signal.removeEventListener('abort', abandon);
      this.#abandoned.delete(client);
      killTimer?.cancel();
    }
  }

  /** Ends the processes that are still working on a request that has timed out. */
  killAbandoned(): Promise<void> {
    return killAll([...this.#abandoned]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    return killAll([...this.#processes.keys()]);
  }

  /**
   * A slow start looks like a request that hangs, so the allowance follows the starts that were measured. It
   * grows with the number of processes, because they share the processors.
   */
  get #startAllowanceMs(): number {
    const { msMin, msUnmeasured, factor } = startAllowance;
    if (this.#fastestStartMs < Infinity)
      return Math.max(msMin, this.#fastestStartMs * (factor + this.#processes.size));
    // A program that never responds, for example because it does not flush, gets the long wait only once.
    if (this.#hasTimeout && !this.#hasResponse) return msMin;
    return Math.max(msUnmeasured, this.#options.firstStartMs ?? 0);
  }

  /** Logs the error of a response, unless the previous response for that node had the same error. */
  #logError(node: string, { type, error }: ClientResponse): void {
    const text = error === undefined || error === null ? '' : `${type}: ${JSON.stringify(error)}`;
    if (text !== '' && text !== this.#lastErrors.get(node)) {
      const time = new Date(systemClock.wallTime()).toISOString();
      this.#command.log(Buffer.from(`${time} ${node} ${text}\n`));
    }
    this.#lastErrors.set(node, text);
  }

  /** Adds a process. If the node already has two for each client, it replaces the one that timed out first. */
  #add(node: string, client = new ClientProcess(this.#command)): ClientProcess {
    const isPeer = (other: ClientProcess): boolean =>
      this.#processes.get(other) === node && !other.isKilled;
    if (
      [...this.#processes.keys()].filter(isPeer).length >=
      2 * (this.#options.clientsPerNode ?? 1)
    )
      [...this.#abandoned].find(isPeer)?.kill();
    this.#processes.set(client, node);
    client.broken.addEventListener('abort', () => this.#broken.abort(client.broken.reason));
    void client.exited.finally(() => {
      this.#processes.delete(client);
      this.#idle.delete(client);
      if (client.isKilled) return;
      this.#crashes += 1;
      this.#crashedAt.set(node, systemClock.now());
    });
    return client;
  }
}

async function killAll(clients: readonly ClientProcess[]): Promise<void> {
  for (const client of clients) client.kill();
  await Promise.all(clients.map(({ exited }) => exited));
}
