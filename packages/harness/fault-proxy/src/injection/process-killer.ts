// Kills the process that sent a request, either before the store receives the request or after it
// has applied it.
import type { ClientRegistry, Connection } from './client-registry.js';
import type { RequestEntry } from './request-entry.js';

type KillFaultKind = 'killed-before' | 'killed-after';

export class ProcessKiller {
  readonly #clients: ClientRegistry | undefined;
  /** Requests in flight, with the processes to kill once the store has applied them. */
  readonly #pendingKills = new Map<RequestEntry, readonly number[]>();
  readonly #beforeKill: () => void;

  constructor(clients: ClientRegistry | undefined, beforeKill: () => void = () => undefined) {
    this.#beforeKill = beforeKill;
    this.#clients = clients;
  }

  /**
   * Kills the sender now for `killed-before`, or schedules the kill for `killed-after`. Returns
   * true if it was killed, in which case the request is not forwarded.
   */
  inject(kind: KillFaultKind, entry: RequestEntry, connection: Connection): boolean {
    const pids = this.#clients?.identify(connection).killablePids;
    if (pids === undefined) {
      entry.problem = 'the request did not come from a process that may be killed';
    } else if (kind === 'killed-after') {
      this.#pendingKills.set(entry, pids);
    } else {
      this.#beforeKill();
      return kill(kind, entry, pids);
    }
    return false;
  }

  /**
   * Performs the `killed-after` kill that is scheduled for this request, if any. Returns true if the sender was
   * killed.
   */
  onApplied(entry: RequestEntry): boolean {
    const pids = this.#pendingKills.get(entry);
    if (pids === undefined) return false;
    this.#beforeKill();
    return kill('killed-after', entry, pids);
  }
}

/**
 * Kills the processes, and records the outcome in `entry`. Returns false if all of the processes had already
 * exited.
 */
function kill(kind: KillFaultKind, entry: RequestEntry, pids: readonly number[]): boolean {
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
