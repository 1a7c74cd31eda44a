// Path units. Parses their options and polls their paths, as seen from inside the node.
// (systemd.path(5))
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { listDirOrEmpty, makeDirs, tryOrUndefined, tryUnlessExhausted } from '@corral/kit';
import { resolveWithHostFallback } from '../conditions/conditions.js';
import { globMatchesInRoot } from '../files/glob.js';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { UnitError } from '../files/unit-file.js';
import { readSharedList, readTriggeredUnitName } from './kind-options.js';
import type { UnitParseContext } from './kind-options.js';
import type { PassiveUnitConfig } from './passive-unit.js';
import { PollingWatcher } from './polling-watcher.js';
import type { PolledEventSource } from './polling-watcher.js';
import type { BindMount } from '../files/root-paths.js';

type WatchedPath = {
  /**
   * `changed` and `modified` are edge-triggered and fire once per change. The others are
   * level-triggered and fire for as long as their condition holds.
   */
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

export function readPathUnit(options: UnitParseContext): PassiveUnitConfig {
  const { unit, values, expand, onIgnored } = options;
  const paths = readSharedList(options, 'Path', eventByOption, ({ key, value, file, line }) => {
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
    triggeredUnitName: readTriggeredUnitName(options, 'Path'),
    createWatcher: (context) =>
      new PollingWatcher(
        new PathEventSource(paths, dirMode, context.root, context.mounts),
        context,
      ),
  };
}

/**
 * The fingerprints that detect changes to a path. `last` is from the previous poll. `stable` is
 * from the last poll at which the path was not being written.
 */
type Fingerprints = { last: string; stable: string };

class PathEventSource implements PolledEventSource {
  readonly waitingSubState = 'waiting';
  readonly pollIntervalMs = 200;
  readonly #paths: readonly WatchedPath[];
  /** The mode for creating watched directories. Undefined unless MakeDirectory= is set. */
  readonly #dirMode: number | undefined;
  readonly #root: string;
  readonly #mounts: readonly BindMount[];
  readonly #fingerprints = new Map<WatchedPath, Fingerprints>();

  constructor(
    paths: readonly WatchedPath[],
    dirMode: number | undefined,
    root: string,
    mounts: readonly BindMount[] = [],
  ) {
    this.#paths = paths;
    this.#dirMode = dirMode;
    this.#root = root;
    this.#mounts = mounts;
  }

  open(): void {
    const mode = this.#dirMode;
    for (const { event, path } of mode === undefined ? [] : this.#paths) {
      if (event === 'exists' || event === 'exists-glob') continue;
      makeDirs(resolveInRoot(this.#root, path), mode);
    }
  }

  /** Records the current state of each path, so that only later changes fire. */
  reset(): void {
    for (const path of this.#paths) {
      const current = tryOrUndefined(() => this.#fingerprint(path));
      // If the path cannot be inspected, drop its old fingerprint, so that the next poll records a new one.
      if (current === undefined) this.#fingerprints.delete(path);
      else this.#fingerprints.set(path, { last: current, stable: current });
    }
  }

  poll(): boolean {
    // Do not stop at the first match. Every pending change must be consumed now, or it would fire
    // on the next poll.
    return this.#paths.filter((path) => this.#hasFired(path)).length > 0;
  }

  wouldFireAgain(): boolean {
    return this.#paths.some((path) => isLevelTriggered(path) && this.#hasFired(path));
  }

  /**
   * Whether the path's event has occurred. A path that cannot be resolved, such as a symlink loop,
   * counts as missing.
   */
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
        return pathExists(resolveWithHostFallback(path, this.#root, this.#mounts));
      case 'exists-glob':
        return globMatchesInRoot(this.#root, path, this.#mounts);
      case 'not-empty':
        return listDirOrEmpty(resolveWithHostFallback(path, this.#root, this.#mounts)).length > 0;
      case 'modified':
      case 'changed':
        return this.#hasChanged(watched);
      default:
        return event satisfies never;
    }
  }

  /**
   * Whether the path has changed. PathChanged= waits until writing has finished, which is when two
   * consecutive polls see the same fingerprint. PathModified= fires at once.
   */
  #hasChanged(watched: WatchedPath): boolean {
    const current = this.#fingerprint(watched);
    const { last, stable } = this.#fingerprints.get(watched) ?? { last: current, stable: current };
    const isStable = watched.event === 'modified' || current === last;
    this.#fingerprints.set(watched, { last: current, stable: isStable ? current : stable });
    return isStable && current !== stable;
  }

  /**
   * Returns a string that changes whenever the path is replaced or modified. For a directory, it
   * also covers the direct children. Throws if no file descriptor is free.
   */
  #fingerprint(watched: WatchedPath): string {
    if (isLevelTriggered(watched)) return '';
    const fingerprint = tryUnlessExhausted(() => {
      const hostPath = resolveWithHostFallback(watched.path, this.#root, this.#mounts);
      return [hostPath, ...listDirOrEmpty(hostPath).map((name) => join(hostPath, name))]
        .map(fileFingerprint)
        .join('\n');
    });
    return fingerprint ?? '';
  }
}

function isLevelTriggered({ event }: WatchedPath): boolean {
  return event !== 'changed' && event !== 'modified';
}

function fileFingerprint(hostPath: string): string {
  try {
    const { ino, size, ctimeNs } = lstatSync(hostPath, { bigint: true });
    return `${ino} ${size} ${ctimeNs}`;
  } catch {
    return '';
  }
}
