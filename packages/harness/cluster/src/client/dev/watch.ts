// Watches source directories for changes. Changes in quick succession are coalesced into one run,
// and changes during a run trigger the next one.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { watch } from 'chokidar';
import { tryOrUndefined } from '@corral/kit';
import type { Clock, Timer } from '@corral/kit';
import { findPackages } from '@corral/kit/internal';

export function listSourceDirs(tree: string): readonly string[] {
  return [...findPackages(tree).values()]
    .map((dir) => join(tree, dir, 'src'))
    .filter((dir) => existsSync(dir));
}

/**
 * Calls `onChange` with the path of each source file under `dirs` that is written, created or removed. That
 * includes renames, which editors use to save, and directories that are added or replaced. Changes during the
 * initial scan are reported when `ready` resolves. `onError` is called if a directory cannot be watched.
 */
export function watchSources(
  dirs: readonly string[],
  onChange: (path: string) => void,
  onError: (error: unknown) => void = () => undefined,
): { readonly ready: Promise<void>; readonly close: () => void } {
  const sourceDirs = dirs.map((dir) => resolve(dir));
  const initialVersions = readSourceVersions(sourceDirs);
  // Watch the ancestors too, because only a directory's parent sees it being replaced.
  const watcher = watch(dirname(findCommonDir(sourceDirs)), {
    ignoreInitial: true,
    ignored: (path) => !sourceDirs.some((dir) => contains(dir, path) || contains(path, dir)),
  });
  watcher.on('all', (_event, path) => {
    if (isSource(basename(path))) onChange(path);
  });
  watcher.on('error', onError);
  watcher.once('ready', () => {
    const versions = readSourceVersions(sourceDirs);
    for (const path of new Set([...initialVersions.keys(), ...versions.keys()]))
      if (versions.get(path) !== initialVersions.get(path)) onChange(path);
  });
  return {
    ready: new Promise((onReady) => watcher.once('ready', onReady)),
    close: () => void watcher.close(),
  };
}

/** Maps the path of each source file to a string that changes when the file is written. */
function readSourceVersions(dirs: readonly string[]): ReadonlyMap<string, string> {
  const versions = new Map<string, string>();
  for (const dir of dirs) {
    const files = tryOrUndefined(() => readdirSync(dir, { recursive: true, encoding: 'utf8' }));
    for (const file of files?.filter((path) => isSource(basename(path))) ?? []) {
      const stats = tryOrUndefined(() => statSync(join(dir, file)));
      if (stats !== undefined) versions.set(join(dir, file), `${stats.ctimeMs} ${stats.size}`);
    }
  }
  return versions;
}

function findCommonDir(dirs: readonly string[]): string {
  let commonDir = dirs[0] ?? sep;
  for (const dir of dirs) while (!contains(commonDir, dir)) commonDir = dirname(commonDir);
  return commonDir;
}

function contains(dir: string, path: string): boolean {
  return dir === sep || path === dir || path.startsWith(`${dir}${sep}`);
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
