// Watches source directories for changes. Changes in quick succession are coalesced into one run,
// and changes during a run trigger the next one.
import { existsSync, readdirSync, watch } from 'node:fs';
import type { FSWatcher } from 'node:fs';
import { join } from 'node:path';
import { packageNames } from '@corral/kit';
import type { Clock, Timer } from '@corral/kit';

/** Lists the `src` directories of all packages in a working tree. */
export function sourceFolders(tree: string): readonly string[] {
  return packageNames(tree)
    .map((name) => join(tree, 'packages', name, 'src'))
    .filter((folder) => existsSync(folder));
}

/**
 * Calls `onChange` with the path of each source file under `dirs` that is written, created or
 * removed. That includes renames, which editors use to save. New subdirectories are watched too.
 */
export function watchSources(
  folders: readonly string[],
  onChange: (path: string) => void,
): { readonly close: () => void } {
  const watchers = new Map<string, FSWatcher>();
  const add = (folder: string): void => {
    if (!watchers.has(folder)) {
      const watcher = watch(folder, (_event, file) => {
        rescan(folder);
        if (file === null || isSource(file)) onChange(join(folder, file ?? ''));
      });
      watcher.on('error', () => forget(folder));
      watchers.set(folder, watcher);
    }
    rescan(folder);
  };
  const forget = (folder: string): void => {
    watchers.get(folder)?.close();
    watchers.delete(folder);
  };
  const rescan = (folder: string): void => {
    if (!existsSync(folder)) {
      forget(folder);
      return;
    }
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (!entry.isDirectory() || watchers.has(path)) continue;
      add(path);
    }
  };
  for (const folder of folders) add(folder);
  return {
    close() {
      for (const watcher of watchers.values()) watcher.close();
      watchers.clear();
    },
  };
}

/** Excludes the temporary files that editors create while saving. */
function isSource(file: string): boolean {
  return /^[^.#].*\.(ts|json)$/.test(file);
}

/** Calls `run` once `quietMs` have passed since the last `poke`. Runs never overlap. */
export class Coalescer {
  readonly #clock: Clock;
  readonly #quietMs: number;
  readonly #run: () => Promise<void>;
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #pending = false;
  #closed = false;

  constructor(options: {
    readonly clock: Clock;
    readonly quietMs: number;
    /** Must not reject. */
    readonly run: () => Promise<void>;
  }) {
    this.#clock = options.clock;
    this.#quietMs = options.quietMs;
    this.#run = options.run;
  }

  poke(): void {
    if (this.#closed) return;
    this.#pending = true;
    this.#timer?.cancel();
    this.#timer = this.#clock.setTimer(this.#quietMs, () => this.#begin());
  }

  /** Prevents further runs, and waits for the current one. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#timer?.cancel();
    await this.#running;
  }

  #begin(): void {
    if (this.#running !== undefined || !this.#pending || this.#closed) return;
    this.#pending = false;
    this.#running = this.#run().finally(() => {
      this.#running = undefined;
      // The timer of a `poke` during the run may already have fired, so start a new one.
      if (this.#pending) this.poke();
    });
  }
}
