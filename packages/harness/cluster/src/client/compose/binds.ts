// Works out how bind mounts overlap on the host, so that they see each other's writes on the nodes.
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { canonicalPath } from '@corral/kit';
import { isWithin } from '../../model/mounts/path-overlap.js';
import type { ComposeLayout } from '../../model/plan/compose-plan.js';
import { countReplicas, listServices, normalizeTarget } from './config.js';
import type { ComposeConfig, Service } from './config.js';

type Bind = { readonly service: Service; readonly target: string };

/** A path on the host, with all mounts of it. */
export type BindSource = {
  readonly path: string;
  readonly exists: boolean;
  readonly binds: readonly Bind[];
  /** Whether the containers get a copy on a disk, and not the host's files. */
  readonly isCopied: boolean;
  /** The source whose copy contains this one, which then has no copy of its own. */
  readonly parent?: BindSource | undefined;
};

/** Returns the sources of the bind mounts whose writes `service` may see, outer ones first. */
export function listBindSources(
  config: ComposeConfig,
  service: Service,
  layout: ComposeLayout,
): readonly BindSource[] {
  const others = listServices(config)
    .map(([, other]) => other)
    .filter((other) => layout >= 3 && other !== service && countReplicas(other) > 0);
  const allBinds = [service, ...others].flatMap((owner) =>
    (owner.volumes ?? [])
      .filter(({ type }) => type === 'bind')
      .map(({ source = '', target, read_only: isReadOnly = false }) => ({
        service: owner,
        path: layout >= 2 ? canonicalPath(source) : source,
        target: normalizeTarget(target),
        isReadOnly,
      })),
  );
  const paths = [...new Set(allBinds.map((bind) => bind.path))].sort();
  // Compose would create a missing source on the host, so only a copy of the outer source can have its mount point.
  const missingPaths = paths.filter((path) => layout >= 3 && !existsSync(path));
  const sources: BindSource[] = [];
  for (const path of paths) {
    const binds = allBinds.filter((bind) => bind.path === path);
    const exists = existsSync(path);
    const outer = sources.findLast((other) => layout >= 2 && isWithin(path, other.path));
    // A mount that covers its own place in each outer mount hides the outer copy's files, so nothing can diverge.
    const isVisibleIn = (source: BindSource | undefined): boolean =>
      source !== undefined &&
      (locateIn(source, path).some((place) => !binds.some((bind) => isSame(bind, place))) ||
        (layout >= 3 && isVisibleIn(source.parent)));
    const parent =
      outer?.isCopied === true && (isVisibleIn(outer) || missingPaths.includes(path))
        ? outer
        : undefined;
    const isCopied =
      parent !== undefined ||
      !exists ||
      binds.some((bind) => !bind.isReadOnly) ||
      missingPaths.some((missing) => isWithin(missing, path));
    sources.push({ path, exists, binds, isCopied, parent });
  }
  return sources;
}

/** Returns the source that has the copy of `source`. */
export function findRoot(source: BindSource): BindSource {
  return source.parent === undefined ? source : findRoot(source.parent);
}

/** Whether several containers see the copy of `root`. */
export function isShared(root: BindSource, sources: readonly BindSource[]): boolean {
  const binds = [
    ...sources.filter((source) => findRoot(source) === root).flatMap((source) => source.binds),
    ...listStaleBinds(root, sources),
  ];
  const services = [...new Set(binds.map(({ service }) => service))];
  return root.isCopied && services.reduce((sum, service) => sum + countReplicas(service), 0) > 1;
}

/** Returns the places at which a read-only mount would show the host's version of a copied source. */
export function listStaleBinds(
  source: BindSource,
  sources: readonly BindSource[],
): readonly Bind[] {
  if (!source.isCopied || !source.exists || source.parent !== undefined) return [];
  const findMount = ({ service, target: path }: Bind): string | undefined =>
    (service.volumes ?? [])
      .map(({ target }) => normalizeTarget(target))
      .filter((target) => isWithin(path, target))
      .sort()
      .at(-1);
  return sources
    .filter((outer) => !outer.isCopied && isWithin(source.path, outer.path))
    .flatMap((outer) =>
      locateIn(outer, source.path).filter(
        (place, i) => findMount(place) === outer.binds[i]?.target,
      ),
    );
}

/** Returns where each mount of `outer` shows the host's `path`. */
function locateIn(outer: BindSource, path: string): readonly Bind[] {
  return outer.binds.map(({ service, target }) => ({
    service,
    target: posix.join(target, posix.relative(outer.path, path)),
  }));
}

function isSame(a: Bind, b: Bind): boolean {
  return a.service === b.service && a.target === b.target;
}
