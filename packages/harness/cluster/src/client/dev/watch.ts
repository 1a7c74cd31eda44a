// Watches a working tree for changes to the inputs of a build. Changes in quick succession are coalesced
// into one run, and changes during a run trigger the next one.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { watch } from 'chokidar';
import { tryOrUndefined } from '@corral/kit';
import type { Clock, Timer } from '@corral/kit';
import { isWithin } from '../../model/mounts/path-overlap.js';

type Watcher = { readonly ready: Promise<void>; readonly close: () => void };

/** npm writes this file at the end of each installation, so it stands for all of node_modules. */
const installedLockFile = join('node_modules', '.package-lock.json');
const rootInputs = new Set([
  '',
  'package.json',
  'tsconfig.base.json',
  'node_modules',
  installedLockFile,
]);
/** The directories of a package that hold no inputs. Below `src`, these names have no special meaning. */
const ignoredDirs = new Set([
  'node_modules',
  'dist',
  'dist-test',
  'coverage',
  'test',
  'test-results',
]);
/** Matches tests, documentation, the compiler's state and logs. */
const nonInputPattern = /\.(test\.\w+|md|tsbuildinfo|log)$/;
/** Matches the temporary files and backups of editors, sed, patch and git. */
const temporaryFilePattern = /^[.#]|^[^.]*$|~$|___jb_|\.tmp\b|\.(\d+|bak|crswap|orig|rej|sw[a-p])$/;

/**
 * Calls `onChange` with the path of each file in the working tree `tree` that may affect a build, when the
 * file is written, created or removed. Files are selected by their paths and not by the imports of the last
 * build, because a failed build does not know which file will repair it. See `watchFiles` for details.
 */
export function watchTree(
  tree: string,
  onChange: (path: string) => void,
  onError: (error: unknown) => void,
): Watcher {
  const root = resolve(tree);
  const lockFile = join(root, installedLockFile);
  return watchFiles(
    root,
    (path) => mayHoldInputs(relative(root, path)),
    // `npm ci` removes the lock file first, and a build would fail until the file is back.
    (path) => (path === lockFile ? existsSync(path) : isSource(path)),
    onChange,
    onError,
  );
}

/** Like `watchTree`, but for the file or directory of a program from `--replace`. */
export const watchProgram: typeof watchTree = (program, onChange, onError) => {
  const root = dirname(program);
  const isPart = (path: string): boolean => isWithin(path, program) && basename(path) !== '.git';
  return watchFiles(root, (path) => path === root || isPart(path), isPart, onChange, onError);
};

/** Whether `path`, which is relative to the working tree, may be an input or a directory with inputs. */
function mayHoldInputs(path: string): boolean {
  const names = path.split(sep);
  if (names[0] !== 'packages') return rootInputs.has(path);
  const outerNames = names.includes('src') ? names.slice(0, names.indexOf('src')) : names;
  return !outerNames.some((name) => name.startsWith('.') || ignoredDirs.has(name));
}

function isSource(path: string): boolean {
  const name = basename(path);
  return !nonInputPattern.test(name) && !temporaryFilePattern.test(name);
}

/**
 * Watches the files and directories under `root` that `isWatched` accepts, and calls `onChange` for the files
 * that `isReported` accepts. That includes renames, which editors use to save, and directories that are added
 * or replaced. Changes during the initial scan are reported when `ready` resolves. `onError` is called if a
 * directory cannot be watched.
 */
function watchFiles(
  root: string,
  isWatched: (path: string) => boolean,
  isReported: (file: string) => boolean,
  onChange: (path: string) => void,
  onError: (error: unknown) => void,
): Watcher {
  const report = (file: string): void => {
    if (isReported(file)) onChange(file);
  };
  const initialVersions = new Map(readVersions(root, isWatched));
  const watcher = watch(root, { ignoreInitial: true, ignored: (path) => !isWatched(path) });
  watcher.on('add', report).on('change', report).on('unlink', report).on('error', onError);
  watcher.once('ready', () => {
    const versions = new Map(readVersions(root, isWatched));
    for (const path of new Set([...initialVersions.keys(), ...versions.keys()]))
      if (versions.get(path) !== initialVersions.get(path)) report(path);
  });
  return {
    ready: new Promise((onReady) => watcher.once('ready', onReady)),
    close: () => void watcher.close(),
  };
}

/** Yields the path of each watched file under `dir`, with a string that changes when the file is written. */
function* readVersions(
  dir: string,
  isWatched: (path: string) => boolean,
): Generator<readonly [path: string, version: string]> {
  const names = tryOrUndefined(() => readdirSync(dir)) ?? [];
  for (const path of names.map((name) => join(dir, name)).filter(isWatched)) {
    const stats = tryOrUndefined(() => statSync(path));
    if (stats?.isDirectory() === true) yield* readVersions(path, isWatched);
    else if (stats !== undefined) yield [path, `${stats.ctimeMs} ${stats.size}`];
  }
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
