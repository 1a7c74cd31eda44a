// Sends requests to the user's client program, and starts as many processes of it as there are requests in
// flight. All requests to one process name the same node, so that the process can keep its connection.
import { systemClock } from '@corral/kit';
import type { Timer } from '@corral/kit';
import { ContractError } from '../workload/service-calls.js';
import type { CallContext } from '../workload/service-calls.js';
import { ClientProcess } from './client-process.js';
import type { ClientCommand, ClientResponse } from './client-process.js';

/** The host's `address:port` for each published port of each node. */
export type NodeAddresses = Readonly<Record<string, Readonly<Record<number, string>>>>;

/** A process that is only slow, for example to start, is used again if it responds this soon after a timeout. */
const graceMs = 10_000;
/** Keeps a client that crashes on every request from occupying the processor. */
const restartDelayMs = 500;
/** Long enough for an interpreter to report a syntax error or a missing module. */
const trialMs = 1_000;

export class ClientPool {
  readonly #command: ClientCommand;
  readonly #addresses: NodeAddresses;
  readonly #processes = new Set<ClientProcess>();
  /** The processes that have no request in flight, with their nodes. */
  readonly #idle = new Map<ClientProcess, string>();
  readonly #crashedAt = new Map<string, number>();
  readonly #lastErrors = new Map<string, string>();
  readonly #broken = new AbortController();
  #crashes = 0;
  #isClosed = false;

  constructor(command: ClientCommand, addresses: NodeAddresses) {
    this.#command = command;
    this.#addresses = addresses;
  }

  /** Aborts with a `ContractError` when a process violates the protocol. */
  get broken(): AbortSignal {
    return this.#broken.signal;
  }

  /** How many processes have ended by themselves. */
  get crashes(): number {
    return this.#crashes;
  }

  /** Whether a process has crashed, and no later request for its node has had a response. */
  get isCrashing(): boolean {
    return this.#crashedAt.size > 0;
  }

  async send(request: object, { node, signal }: CallContext): Promise<ClientResponse> {
    const delayMs = (this.#crashedAt.get(node) ?? -Infinity) + restartDelayMs - systemClock.now();
    if (delayMs > 0) await systemClock.sleep(delayMs, { signal });
    this.broken.throwIfAborted();
    if (this.#isClosed) throw new Error('the check has ended');
    const client = [...this.#idle].find(([, owner]) => owner === node)?.[0] ?? this.#start(node);
    this.#idle.delete(client);
    let killTimer: Timer | undefined;
    const abandon = (): void =>
      void (killTimer = systemClock.setTimer(graceMs, () => client.kill()));
    signal.addEventListener('abort', abandon);
    try {
      const response = await client.send({ ...request, node, addresses: this.#addresses });
      this.#crashedAt.delete(node);
      this.#logError(node, response);
      this.#idle.set(client, node);
      return response;
    } finally {
      signal.removeEventListener('abort', abandon);
      killTimer?.cancel();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    for (const client of this.#processes) client.kill();
    await Promise.all([...this.#processes].map(({ exited }) => exited));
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

  #start(node: string): ClientProcess {
    const client = new ClientProcess(this.#command, (error) => this.#broken.abort(error));
    this.#processes.add(client);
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

/** Throws `ClusterError` E_USAGE if the program does not wait silently for its first request. It needs no cluster. */
export async function requireStartableClient(
  command: ClientCommand,
  waitMs = trialMs,
): Promise<void> {
  const broken = new AbortController();
  const client = new ClientProcess(command, (error) => broken.abort(error));
  const timer = systemClock.setTimer(waitMs, () => client.kill());
  const status = await client.exited;
  timer.cancel();
  broken.signal.throwIfAborted();
  if (client.isKilled) return;
  throw new ContractError(
    'E_USAGE',
    `before its first request, the client "${command.command}" ${status}`,
    {
      remedies: [
        /^exited with code 12[67]\b/.test(status)
          ? 'name the program with its path, as in ./client.py, and make it executable with chmod +x'
          : 'run the command by hand: it must keep running, and wait for requests on stdin',
      ],
    },
  );
}
