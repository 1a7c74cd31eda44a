// Path units. Parses their options and polls their paths, as seen from inside the node.
// (systemd.path(5))
import { lstatSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { resolveWithHostFallback } from '../conditions/conditions.js';
import { globMatchesInRoot } from '../files/glob.js';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { UnitError } from '../files/unit-file.js';
import { readList, triggeredUnitName } from './kind-options.js';
import type { KindOptions } from './kind-options.js';
import type { PassiveUnitFile } from './passive-unit.js';
import { PollingWatcher } from './polling-watcher.js';
import type { PolledEvents } from './polling-watcher.js';

type WatchedPath = {
  /** `changed` and `modified` fire once per change. The others are states, which fire for as long as they hold. */
  readonly event: 'exists' | 'exists-glob' | 'not-empty' | 'changed' | 'modified';
  readonly path: string;
};

const eventByOption: Readonly<Record<string, WatchedPath['event']>> = {
  PathExists: 'exists',
  PathExistsGlob: 'exists-glob',
  DirectoryNotEmpty: 'not-empty',
  PathChanged: 'changed',
  PathModified: 'modified',
};

export function readPathUnit(options: KindOptions): PassiveUnitFile {
  const { unit, values, expand, onIgnored } = options;
  const paths = readList(options, 'Path', eventByOption, ({ key, value, file, line }) => {
    const path = expand(value, `${file}:${line}`);
    const event = eventByOption[key];
    if (event !== undefined && path.startsWith('/')) return { event, path };
    onIgnored(`${file}:${line}: ${key}=${value} is ignored: the path must be absolute`);
    return undefined;
  });
  if (paths.length === 0) {
    const message = `${unit.name} watches nothing: it needs PathExists=, PathChanged= or another path`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  const mode = values.mode('DirectoryMode', 'Path') ?? 0o755;
  const dirMode = values.boolean('MakeDirectory', false, 'Path') ? mode : undefined;
  return {
    triggers: triggeredUnitName(options, 'Path'),
    createWatcher: (context) =>
      new PollingWatcher(new PathEvents(paths, dirMode, context.root), context),
  };
}

/** A path's fingerprint at the last poll, and the last one that was stable. */
type Fingerprints = { last: string; stable: string };

class PathEvents implements PolledEvents {
  readonly waitingSubState = 'waiting';
  readonly pollIntervalMs = 200;
  readonly #paths: readonly WatchedPath[];
  /** If set, watched directories are first created with this mode. */
  readonly #dirMode: number | undefined;
  readonly #root: string;
  readonly #fingerprints = new Map<WatchedPath, Fingerprints>();

  constructor(paths: readonly WatchedPath[], dirMode: number | undefined, root: string) {
    this.#paths = paths;
    this.#dirMode = dirMode;
    this.#root = root;
  }

  open(): void {
    const mode = this.#dirMode;
    for (const { event, path } of mode === undefined ? [] : this.#paths) {
      if (event === 'exists' || event === 'exists-glob') continue;
      mkdirSync(resolveInRoot(this.#root, path), { recursive: true, mode });
    }
  }

  /** Only changes after this call count. */
  reset(): void {
    for (const path of this.#paths) {
      const current = this.#fingerprint(path);
      this.#fingerprints.set(path, { last: current, stable: current });
    }
  }

  poll(): boolean {
    // Check every path without short-circuiting, so that each change fires only once.
    return this.#paths.filter((path) => this.#hasFired(path)).length > 0;
  }

  wouldFireAgain(): boolean {
    return this.#paths.some((path) => isStateEvent(path) && this.#hasFired(path));
  }

  /** A path with a symlink loop counts as missing. */
  #hasFired(watched: WatchedPath): boolean {
    try {
      return this.#checkPath(watched);
    } catch {
      return false;
    }
  }

  #checkPath(watched: WatchedPath): boolean {
    const { event, path } = watched;
    switch (event) {
      case 'exists':
        return pathExists(resolveWithHostFallback(path, this.#root));
      case 'exists-glob':
        return globMatchesInRoot(this.#root, path);
      case 'not-empty':
        return listDir(resolveWithHostFallback(path, this.#root)).length > 0;
      case 'modified':
      case 'changed':
        return this.#hasChanged(watched);
      default:
        return event satisfies never;
    }
  }

  /** A file that is being written counts as changed only once two consecutive polls see the same fingerprint. */
  #hasChanged(watched: WatchedPath): boolean {
    const current = this.#fingerprint(watched);
    const { last, stable } = this.#fingerprints.get(watched) ?? { last: current, stable: current };
    const isStable = watched.event === 'modified' || current === last;
    this.#fingerprints.set(watched, { last: current, stable: isStable ? current : stable });
    return isStable && current !== stable;
  }

  /** The fingerprint changes when the file, or a direct child of the directory, is replaced or modified. */
  #fingerprint(watched: WatchedPath): string {
    if (isStateEvent(watched)) return '';
    try {
      const hostPath = resolveWithHostFallback(watched.path, this.#root);
      return [hostPath, ...listDir(hostPath).map((name) => join(hostPath, name))]
        .map(fileFingerprint)
        .join('\n');
    } catch {
      return '';
    }
  }
}

function isStateEvent({ event }: WatchedPath): boolean {
  return event !== 'changed' && event !== 'modified';
}

function listDir(dir: string): readonly string[] {
  try {
    return statSync(dir).isDirectory() ? readdirSync(dir) : [];
  } catch {
    return [];
  }
}

function fileFingerprint(hostPath: string): string {
  try {
    const { ino, size, ctimeNs } = lstatSync(hostPath, { bigint: true });
    return `${ino} ${size} ${ctimeNs}`;
  } catch {
    return '';
  }
}
