// The note with which one program says that it reboots this machine after updates, and how far it is. locksmith
// keeps it at /run/update-engine/coordinator.conf, as lines that a shell can read.
import { mkdirSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { replaceFile, systemErrorCode } from '@corral/kit';
import { LocksmithError } from '../errors.js';

export type CoordinatorState = 'starting' | 'running' | 'reboot-planned' | 'rebooting';

export class Coordinator {
  readonly #file: string;
  readonly #strategy: string;
  readonly #claim: Server;

  /** There is one for a folder. Rejects with LocksmithError E_COORDINATOR while another one lives. */
  static async claim(folder: string, strategy: string): Promise<Coordinator> {
    mkdirSync(folder, { recursive: true });
    // A socket that somebody answers at: it needs no care after a crash, as a file with a number would.
    const path = join(folder, 'coordinator.sock');
    const server = await listen(path).catch(async (error: unknown) => {
      if (systemErrorCode(error) !== 'EADDRINUSE') throw error;
      if (await answers(path)) {
        const message = "unable to become 'update coordinator': another locksmithd is running";
        throw new LocksmithError('E_COORDINATOR', message);
      }
      rmSync(path);
      return listen(path);
    });
    return new Coordinator(folder, strategy, server);
  }

  private constructor(folder: string, strategy: string, claim: Server) {
    this.#file = join(folder, 'coordinator.conf');
    this.#strategy = strategy;
    this.#claim = claim;
    this.tell('starting');
  }

  tell(state: CoordinatorState): void {
    replaceFile(this.#file, `NAME=locksmithd\nSTRATEGY=${this.#strategy}\nSTATE=${state}\n`);
  }

  /** The next one may come; the file stays. */
  close(): void {
    this.#claim.close();
  }
}

function listen(path: string): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', reject);
    server.listen(path, () => resolve(server));
  });
}

function answers(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
