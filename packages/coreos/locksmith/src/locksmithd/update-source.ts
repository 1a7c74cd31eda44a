// Follows this machine's update status. The status file is both watched and polled, because a watch
// may miss events or be unavailable.
import { mkdirSync, watch } from 'node:fs';
import type { FSWatcher } from 'node:fs';
import { dirname } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { loadStatus } from '../status-file.js';
import { idleUpdateStatus } from '../update-status.js';
import type { UpdateStatus } from '../update-status.js';

type Operation = UpdateStatus['operation'];

/** The part of update_engine that locksmithd needs. */
export interface UpdateSource {
  currentOperation(): Operation;
  /** Resolves once the current operation satisfies `predicate`. Rejects when the signal aborts. */
  waitFor(predicate: (operation: Operation) => boolean, signal: AbortSignal): Promise<void>;
}

export function needsReboot(operation: Operation): boolean {
  return operation === 'UPDATE_STATUS_UPDATED_NEED_REBOOT';
}

const pollIntervalMs = 10_000;

export class UpdateStatusWatcher implements UpdateSource {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #lastLogged = '';

  constructor(options: { readonly path: string; readonly clock: Clock; readonly logger: Logger }) {
    this.#path = options.path;
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  /**
   * Reads the current operation from the status file. An unreadable file counts as idle, so it
   * never causes a reboot.
   */
  currentOperation(): Operation {
    try {
      const { operation, newVersion } = loadStatus(this.#path);
      this.#logIfChanged('update status', { operation, newVersion });
      return operation;
    } catch (error) {
      this.#logIfChanged('Cannot get update engine status', { error: errorMessage(error) });
      return idleUpdateStatus.operation;
    }
  }

  waitFor(predicate: (operation: Operation) => boolean, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const finish = (settle: () => void): void => {
        watcher?.close();
        timer.cancel();
        signal.removeEventListener('abort', onAbort);
        settle();
      };
      const check = (): void => {
        if (predicate(this.currentOperation())) finish(resolve);
      };
      const onAbort = (): void => finish(() => reject(signal.reason as Error));
      const watcher = this.#watch(check);
      const timer = this.#clock.every(pollIntervalMs, check);
      signal.addEventListener('abort', onAbort, { once: true });
      if (signal.aborted) onAbort();
      else check();
    });
  }

  #watch(check: () => void): FSWatcher | undefined {
    const dir = dirname(this.#path);
    try {
      mkdirSync(dir, { recursive: true });
      return watch(dir, check).on('error', () => undefined);
    } catch {
      return undefined;
    }
  }

  #logIfChanged(message: string, fields: Readonly<Record<string, string>>): void {
    const text = JSON.stringify(fields);
    if (text === this.#lastLogged) return;
    this.#lastLogged = text;
    this.#logger.info(message, fields);
  }
}
