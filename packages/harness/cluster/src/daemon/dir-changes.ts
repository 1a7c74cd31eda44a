// Tells which directories may have changed, so that a periodic check can skip the others.
import { existsSync, watch } from 'node:fs';
import type { FSWatcher } from 'node:fs';
import { dirname } from 'node:path';
import { tryOrUndefined } from '@corral/kit';

export class DirChanges {
  /**
   * A watcher for each directory that has not changed since the last `take`. A watcher closes at its first
   * event, so further writes cost nothing.
   */
  readonly #watchers = new Map<string, FSWatcher>();
  readonly #onChange: (() => void) | undefined;

  /** `onChange` is called when a directory changes after a `take`, unless that directory cannot be watched. */
  constructor(onChange?: () => void) {
    this.#onChange = onChange;
  }

  /**
   * Whether a file in `dir` may have changed since the last call. Always true if `dir` cannot be watched,
   * as when inotify's limits are reached.
   */
  take(dir: string): boolean {
    if (this.#watchers.has(dir)) return false;
    // Use watchers only on Linux. On other systems, a new watcher misses the first changes.
    if (process.platform !== 'linux') return true;
    const onChange = (): void => this.markChanged(dir);
    const target = findExistingDir(dir);
    const watcher = tryOrUndefined(() => watch(target, { persistent: false }, onChange));
    if (watcher !== undefined) this.#watchers.set(dir, watcher.on('error', onChange));
    // Mark the directory as changed if it was created just before the watch on its parent began.
    if (target !== dir && findExistingDir(dir) !== target) onChange();
    return true;
  }

  markChanged(dir: string): void {
    this.#watchers.get(dir)?.close();
    this.#watchers.delete(dir);
    this.#onChange?.();
  }

  close(): void {
    for (const watcher of this.#watchers.values()) watcher.close();
    this.#watchers.clear();
  }
}

function findExistingDir(dir: string): string {
  return existsSync(dir) ? dir : findExistingDir(dirname(dir));
}
