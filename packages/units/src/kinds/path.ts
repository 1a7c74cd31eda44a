// Path units. Parses their options and polls their paths, as seen from inside the node.
// (systemd.path(5))
import { lstatSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { placeOf } from '../conditions/conditions.js';
import { matchesBelow } from '../files/glob.js';
import { isThere, resolveBelow } from '../files/rooted.js';
import { UnitError } from '../files/unit-file.js';
import { readList, triggeredName } from './kind-options.js';
import type { KindOptions } from './kind-options.js';
import type { PassiveUnitFile } from './passive-unit.js';
import { PollingWatch } from './polling-watch.js';
import type { PolledEvents } from './polling-watch.js';

type WatchedPath = {
  /** `changed` and `modified` fire once per change. The others are states, which fire for as long as they hold. */
  readonly event: 'exists' | 'exists-glob' | 'not-empty' | 'changed' | 'modified';
  readonly path: string;
};

const events: Readonly<Record<string, WatchedPath['event']>> = {
  PathExists: 'exists',
  PathExistsGlob: 'exists-glob',
  DirectoryNotEmpty: 'not-empty',
  PathChanged: 'changed',
  PathModified: 'modified',
};

export function readPath(options: KindOptions): PassiveUnitFile {
  const { unit, values, expand, onIgnored } = options;
  const paths = readList(options, 'Path', events, ({ key, value, file, line }) => {
    const path = expand(value, `${file}:${line}`);
    const event = events[key];
    if (event !== undefined && path.startsWith('/')) return { event, path };
    onIgnored(`${file}:${line}: ${key}=${value} is ignored: the path must be absolute`);
    return undefined;
  });
  if (paths.length === 0) {
    const message = `${unit.name} watches nothing: it needs PathExists=, PathChanged= or another path`;
    throw new UnitError('E_UNIT_FILE', message);
  }
  const mode = values.mode('DirectoryMode', 'Path') ?? 0o755;
  const folderMode = values.isSet('MakeDirectory', false, 'Path') ? mode : undefined;
  return {
    triggers: triggeredName(options, 'Path'),
    watch: (parts) => new PollingWatch(new PathEvents(paths, folderMode, parts.root), parts),
  };
}

/** A path's fingerprint at the last poll, and the last one that was stable. */
type Seen = { last: string; quiet: string };

class PathEvents implements PolledEvents {
  readonly waiting = 'waiting';
  readonly lookMs = 200;
  readonly #paths: readonly WatchedPath[];
  /** If set, watched directories are first created with this mode. */
  readonly #folderMode: number | undefined;
  readonly #root: string;
  readonly #seen = new Map<WatchedPath, Seen>();

  constructor(paths: readonly WatchedPath[], folderMode: number | undefined, root: string) {
    this.#paths = paths;
    this.#folderMode = folderMode;
    this.#root = root;
  }

  open(): void {
    const mode = this.#folderMode;
    for (const { event, path } of mode === undefined ? [] : this.#paths) {
      if (event === 'exists' || event === 'exists-glob') continue;
      mkdirSync(resolveBelow(this.#root, path), { recursive: true, mode });
    }
  }

  /** Only changes after this call count. */
  reset(): void {
    for (const path of this.#paths) {
      const now = this.#print(path);
      this.#seen.set(path, { last: now, quiet: now });
    }
  }

  happen(): boolean {
    // Check every path without short-circuiting, so that each change fires only once.
    return this.#paths.filter((path) => this.#happens(path)).length > 0;
  }

  persist(): boolean {
    return this.#paths.some((path) => isState(path) && this.#happens(path));
  }

  /** A path with a symlink loop counts as missing. */
  #happens(watched: WatchedPath): boolean {
    try {
      return this.#isSo(watched);
    } catch {
      return false;
    }
  }

  #isSo(watched: WatchedPath): boolean {
    const { event, path } = watched;
    switch (event) {
      case 'exists':
        return isThere(placeOf(path, this.#root));
      case 'exists-glob':
        return matchesBelow(this.#root, path);
      case 'not-empty':
        return namesIn(placeOf(path, this.#root)).length > 0;
      case 'modified':
      case 'changed':
        return this.#differs(watched);
      default:
        return event satisfies never;
    }
  }

  /** A file that is being written counts as changed only once two consecutive polls see the same fingerprint. */
  #differs(watched: WatchedPath): boolean {
    const now = this.#print(watched);
    const { last, quiet } = this.#seen.get(watched) ?? { last: now, quiet: now };
    const isQuiet = watched.event === 'modified' || now === last;
    this.#seen.set(watched, { last: now, quiet: isQuiet ? now : quiet });
    return isQuiet && now !== quiet;
  }

  /** The fingerprint changes when the file, or a direct child of the directory, is replaced or modified. */
  #print(watched: WatchedPath): string {
    if (isState(watched)) return '';
    try {
      const place = placeOf(watched.path, this.#root);
      return [place, ...namesIn(place).map((name) => join(place, name))].map(printOf).join('\n');
    } catch {
      return '';
    }
  }
}

function isState({ event }: WatchedPath): boolean {
  return event !== 'changed' && event !== 'modified';
}

function namesIn(folder: string): readonly string[] {
  try {
    return statSync(folder).isDirectory() ? readdirSync(folder) : [];
  } catch {
    return [];
  }
}

function printOf(place: string): string {
  try {
    const { ino, size, ctimeNs } = lstatSync(place, { bigint: true });
    return `${ino} ${size} ${ctimeNs}`;
  } catch {
    return '';
  }
}
