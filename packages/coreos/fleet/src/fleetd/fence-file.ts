// Saves the start of the fence's countdown to a file, so that a restarted fleetd can resume it. The
// file is under /run, so a reboot clears it along with the units. The time is stored as system
// uptime, because the wall clock can jump.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorMessage, makeDirs } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { FenceStorage } from '../agent/fence.js';

const digitsMax = 16;

export class FenceFile implements FenceStorage {
  readonly #path: string;
  readonly #uptimeMs: () => number;
  readonly #logger: Logger;
  #isFailing = false;

  constructor(options: {
    readonly path: string;
    readonly uptimeMs: () => number;
    readonly logger: Logger;
  }) {
    this.#path = options.path;
    this.#uptimeMs = options.uptimeMs;
    this.#logger = options.logger;
  }

  ageMs(): number | undefined {
    const fromMs = Number(this.#read());
    const ageMs = this.#uptimeMs() - fromMs;
    return fromMs > 0 && ageMs >= 0 ? ageMs : undefined;
  }

  keep(ageMs: number): void {
    try {
      const isNew = !existsSync(this.#path);
      if (isNew) makeDirs(dirname(this.#path));
      // Overwrite in place. Truncation makes ext4 flush the file, and a crash could leave it empty.
      const text = `${String(Math.floor(this.#uptimeMs() - ageMs)).padStart(digitsMax)}\n`;
      writeFileSync(this.#path, text, { flag: isNew ? 'w' : 'r+' });
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) {
        this.#logger.warn(
          'cannot update the fence file; the next fleetd will not know when to stop units',
          {
            error: errorMessage(error),
          },
        );
      }
      this.#isFailing = true;
    }
  }

  #read(): string {
    try {
      return readFileSync(this.#path, 'utf8').split('\n')[0] ?? '';
    } catch {
      return '';
    }
  }
}
