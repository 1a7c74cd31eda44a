// Works out how the bind mounts of one container overlap on the host, so that they see each other's writes on the node.
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { canonicalPath } from '@corral/kit';
import { isWithin } from '../../model/mounts/path-overlap.js';
import { normalizeTarget } from './config.js';
import type { Service } from './config.js';

/** A path on the host, with all of the container's mounts of it. */
export type BindSource = {
  readonly path: string;
  readonly exists: boolean;
  readonly targets: readonly string[];
  /** Whether the container gets a copy on the node's disk, and not the host's files. */
  readonly isCopied: boolean;
  /** The source whose copy contains this one, which then has no copy of its own. */
  readonly parent?: BindSource | undefined;
};

/** Returns the sources of the service's bind mounts, outer ones first. For `sharesMounts`, see `ComposePlan`. */
export function listBindSources(
  { volumes = [] }: Service,
  sharesMounts: boolean,
): readonly BindSource[] {
  const binds = volumes
    .filter(({ type }) => type === 'bind')
    .map(({ source = '', target, read_only: isReadOnly = false }) => ({
      path: sharesMounts ? canonicalPath(source) : source,
      target: normalizeTarget(target),
      isReadOnly,
    }));
  const sources: BindSource[] = [];
  for (const path of [...new Set(binds.map((bind) => bind.path))].sort()) {
    const mounts = binds.filter((bind) => bind.path === path);
    const targets = mounts.map(({ target }) => target);
    const outer = sources.findLast((other) => sharesMounts && isWithin(path, other.path));
    // A mount that covers its own place in the outer mount hides the outer copy's files, so nothing can diverge.
    const parent =
      outer?.isCopied === true && !locateIn(outer, path).every((place) => targets.includes(place))
        ? outer
        : undefined;
    const exists = existsSync(path);
    const isCopied = parent !== undefined || !exists || mounts.some((bind) => !bind.isReadOnly);
    sources.push({ path, exists, targets, isCopied, parent });
  }
  return sources;
}

/** Returns the paths in the container at which a read-only mount would show the host's version of a copied source. */
export function listStalePaths(
  source: BindSource,
  sources: readonly BindSource[],
  { volumes = [] }: Service,
): readonly string[] {
  if (!source.isCopied || source.parent !== undefined) return [];
  const allTargets = volumes.map(({ target }) => normalizeTarget(target));
  const findMount = (path: string): string =>
    allTargets
      .filter((target) => isWithin(path, target))
      .sort()
      .at(-1) ?? '';
  return sources
    .filter((outer) => !outer.isCopied && isWithin(source.path, outer.path))
    .flatMap((outer) =>
      locateIn(outer, source.path).filter((path, i) => findMount(path) === outer.targets[i]),
    );
}

/** Returns where each mount of `outer` shows the host's `path`. */
function locateIn(outer: BindSource, path: string): readonly string[] {
  return outer.targets.map((target) => posix.join(target, posix.relative(outer.path, path)));
}
