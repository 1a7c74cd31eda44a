// Kills the process that sent a request, either before the store receives the request or after it
// has applied it.
import type { Clients, Connection } from './clients.js';
import type { Entry } from './entry.js';

export type KillFaultKind = 'killed-before' | 'killed-after';

export class Deaths {
  readonly #clients: Clients | undefined;
  /** Requests in flight, with the processes to kill once the store has applied them. */
  readonly #pendingKills = new Map<Entry, readonly number[]>();

  constructor(clients: Clients | undefined) {
    this.#clients = clients;
  }

  /**
   * Kills the sender now for `killed-before`, or schedules the kill for `killed-after`. Returns
   * true if it was killed, in which case the request is not forwarded.
   */
  doom(kind: KillFaultKind, entry: Entry, connection: Connection): boolean {
    const pids = this.#clients?.of(connection).victims;
    if (pids === undefined) {
      entry.problem = 'the request did not come from a process that may be killed';
    } else if (kind === 'killed-after') {
      this.#pendingKills.set(entry, pids);
    } else {
      return kill(kind, entry, pids);
    }
    return false;
  }

  /** Called after the store has applied the request. Returns true if this killed the sender. */
  taken(entry: Entry): boolean {
    const pids = this.#pendingKills.get(entry);
    return pids !== undefined && kill('killed-after', entry, pids);
  }
}

/** Returns false if all of the processes had already exited. */
function kill(kind: KillFaultKind, entry: Entry, pids: readonly number[]): boolean {
  for (const pid of pids) {
    try {
      process.kill(pid, 'SIGKILL');
      entry.failure = kind;
    } catch {
      // The process has already exited.
    }
  }
  if (entry.failure === undefined)
    entry.problem = 'the process that sent the request had already exited';
  return entry.failure !== undefined;
}
