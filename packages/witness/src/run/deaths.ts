// Processes that die for a request, before the store gets it or when the store has taken it.
import type { Clients, Connection } from './clients.js';
import type { Entry } from './entry.js';

export type Death = 'killed-before' | 'killed-after';

export class Deaths {
  readonly #clients: Clients | undefined;
  /** Requests under way, and who dies when the store has taken them. */
  readonly #doomed = new Map<Entry, readonly number[]>();

  constructor(clients: Clients | undefined) {
    this.#clients = clients;
  }

  /** True: it is dead, and the request does not go on. */
  doom(kind: Death, entry: Entry, connection: Connection): boolean {
    const victims = this.#clients?.of(connection).victims;
    if (victims === undefined) {
      entry.problem = 'the request did not come from a process that may be killed';
    } else if (kind === 'killed-after') {
      this.#doomed.set(entry, victims);
    } else {
      return kill(kind, entry, victims);
    }
    return false;
  }

  /** The store has taken it. True: its process is dead now. */
  taken(entry: Entry): boolean {
    const victims = this.#doomed.get(entry);
    return victims !== undefined && kill('killed-after', entry, victims);
  }
}

/** False: none of them was left to kill. */
function kill(kind: Death, entry: Entry, victims: readonly number[]): boolean {
  for (const pid of victims) {
    try {
      process.kill(pid, 'SIGKILL');
      entry.failure = kind;
    } catch {
      // It has ended by itself.
    }
  }
  if (entry.failure === undefined)
    entry.problem = 'the process that sent the request had already exited';
  return entry.failure !== undefined;
}
