// Decides whether a cluster was created from a cluster file, even if the file's directory has been
// renamed since.
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import type { ClusterPlan } from '../plan/cluster-plan.js';

/**
 * How an existing cluster relates to a given cluster file:
 * - `same`: the cluster was created from the file at this path.
 * - `renamed`: the cluster was created from this file, which had another path then.
 * - `orphaned`: the cluster's original file is gone, and it is unknown whether the given file is the same.
 * - `unrelated`: the cluster was created from another file, or without a file.
 */
type FileRelation = 'same' | 'renamed' | 'orphaned' | 'unrelated';

export function relateToFile({ clusterFile, project }: ClusterPlan, path: string): FileRelation {
  if (clusterFile === undefined) return 'unrelated';
  const [oldDir, dir] = [dirname(clusterFile), dirname(path)];
  const isProjectDir = (candidate: string): boolean =>
    project?.dirId !== undefined && project.dirId === identifyDir(candidate);
  const isStillInParent = (): boolean => {
    const parent = dirname(oldDir);
    const names = project?.dirId === undefined ? [] : tryOrUndefined(() => readdirSync(parent));
    return names?.some((name) => isProjectDir(join(parent, name))) === true;
  };
  // A new checkout at the same path inherits the cluster, unless the original directory still exists next to
  // it under another name.
  if (clusterFile === path) return isProjectDir(dir) || !isStillInParent() ? 'same' : 'unrelated';
  if (isProjectDir(dir) || tryOrUndefined(() => realpathSync(oldDir)) === dir) {
    if (basename(clusterFile) === basename(path)) return 'renamed';
    if (existsSync(`${dir}/${basename(clusterFile)}`)) return 'unrelated';
    return basename(clusterFile, '.yml') === basename(path, '.yaml') ? 'renamed' : 'orphaned';
  }
  // If the original directory still exists, the cluster is not orphaned even though its file is missing: the
  // checkout may be on a Git branch that lacks the file.
  return existsSync(clusterFile) || isStillInParent() ? 'unrelated' : 'orphaned';
}

/** Records the identity of the directory that holds the plan's cluster file, if it has one. */
export function withProjectIdentity(plan: ClusterPlan): ClusterPlan {
  if (plan.clusterFile === undefined) return plan;
  return { ...plan, project: { dirId: identifyDir(dirname(plan.clusterFile)) } };
}

/**
 * Returns an ID for a directory, made of its inode number and birth time. A rename keeps both, and a copy does
 * not. The inode number alone is not enough, because it is reused after a delete. The device number is left
 * out, because it can change at a reboot.
 */
function identifyDir(dir: string): string | undefined {
  const stats = tryOrUndefined(() => statSync(dir, { bigint: true }));
  if (stats === undefined || stats.birthtimeNs === 0n) return undefined;
  return `${stats.ino}-${stats.birthtimeNs}`;
}
