// Registers this process as the machine's update coordinator, the only program that reboots it
// after updates. Like locksmith, it publishes its state as shell variable assignments in
// /run/update-engine/coordinator.conf.
import { mkdirSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { errorMessage, replaceFile, systemErrorCode } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { LocksmithError } from '../errors.js';

export type CoordinatorState = 'starting' | 'running' | 'reboot-planned' | 'rebooting';

export class Coordinator {
  readonly #file: string;
  readonly #strategy: string;
  readonly #server: Server;
  readonly #logger: Logger;

  /**
   * Becomes the only coordinator for `dir`. Rejects with LocksmithError (E_COORDINATOR) if another
   * one is running.
   */
  static async acquire(dir: string, strategy: string, logger: Logger): Promise<Coordinator> {
    mkdirSync(dir, { recursive: true });
    // Use a listening socket as the lock. After a crash nobody listens on it, so it is easier to
    // recognize as stale than a PID file.
    const path = join(dir, 'coordinator.sock');
    const server = await listen(path).catch(async (error: unknown) => {
      if (systemErrorCode(error) !== 'EADDRINUSE') throw error;
      if (await isListening(path)) {
        const message = "unable to become 'update coordinator': another locksmithd is running";
        throw new LocksmithError('E_COORDINATOR', message);
      }
      rmSync(path);
      return listen(path);
    });
    return new Coordinator(dir, strategy, server, logger);
  }

  private constructor(dir: string, strategy: string, server: Server, logger: Logger) {
    this.#file = join(dir, 'coordinator.conf');
    this.#strategy = strategy;
    this.#server = server;
    this.#logger = logger;
    this.setState('starting');
  }

  /** Only logs a failed write, because the file is informational and reboots must go on without it. */
  setState(state: CoordinatorState): void {
    try {
      replaceFile(this.#file, `NAME=locksmithd\nSTRATEGY=${this.#strategy}\nSTATE=${state}\n`);
    } catch (error) {
      this.#logger.warn(
        `Cannot write the state "${state}" to ${this.#file}: ${errorMessage(error)}. ` +
          'Reboots are not affected. Make the file writable, and it is updated at the next change of state.',
      );
    }
  }

  /** Lets another process become the coordinator. The state file is left in place. */
  close(): void {
    this.#server.close();
  }
}

function listen(path: string): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', reject);
    server.listen(path, () => resolve(server));
  });
}

function isListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
