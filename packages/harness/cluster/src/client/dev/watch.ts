// Watches source directories for changes. Changes in quick succession are coalesced into one run,
// and changes during a run trigger the next one.
import { existsSync, readdirSync, watch } from 'node:fs';
import type { FSWatcher } from 'node:fs';
import { join } from 'node:path';
import type { Clock, Timer } from '@corral/kit';
import { findPackages } from '@corral/kit/internal';

export function listSourceDirs(tree: string): readonly string[] {
  return [...findPackages(tree).values()]
    .map((dir) => join(tree, dir, 'src'))
    .filter((dir) => existsSync(dir));
}

/**
 * Calls `onChange` with the path of each source file under `dirs` that is written, created or
 * removed. That includes renames, which editors use to save. New subdirectories are watched too.
 */
export function watchSources(
  dirs: readonly string[],
  onChange: (path: string) => void,
): { readonly close: () => void } {
  const watchers = new Map<string, FSWatcher>();
  const add = (dir: string): void => {
    if (!watchers.has(dir)) {
      const watcher = watch(dir, (_event, file) => {
        rescan(dir);
        if (file === null || isSource(file)) onChange(join(dir, file ?? ''));
      });
      watcher.on('error', () => unwatch(dir));
      watchers.set(dir, watcher);
    }
    rescan(dir);
  };
  const unwatch = (dir: string): void => {
    watchers.get(dir)?.close();
    watchers.delete(dir);
  };
  const rescan = (dir: string): void => {
    if (!existsSync(dir)) {
      unwatch(dir);
      return;
    }
    for (const entry of readdirSync(dir, { withFileTypes: true })) {
      const path = join(dir, entry.name);
      if (!entry.isDirectory() || watchers.has(path)) continue;
      add(path);
    }
  };
  for (const dir of dirs) add(dir);
  return {
    close() {
      for (const watcher of watchers.values()) watcher.close();
      watchers.clear();
    },
  };
}

/** Whether `file` is a TypeScript or JSON source. Editors' temporary files, which start with `.` or `#`, are not. */
function isSource(file: string): boolean {
  return /^[^.#].*\.(ts|json)$/.test(file);
}

/** Debounces `run`: calls it once `quietMs` have passed since the last `poke`. Runs never overlap. */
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
    /** The function to debounce. It must not reject. */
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
    this.#timer = this.#clock.setTimer(this.#quietMs, () => this.#startRun());
  }

  /** Prevents further runs, and waits for the current one. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#timer?.cancel();
    await this.#running;
  }

  #startRun(): void {
    if (this.#running !== undefined || !this.#pending || this.#closed) return;
    this.#pending = false;
    this.#running = this.#run().finally(() => {
      this.#running = undefined;
      // If `poke` was called during the run, call it again, because its timer may have fired without effect.
      if (this.#pending) this.poke();
    });
  }
}
