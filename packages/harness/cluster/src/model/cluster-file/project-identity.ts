// Decides whether a cluster was created from a cluster file, even if the file's directory has been
// renamed since.
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import type { ClusterPlan } from '../plan/cluster-plan.js';

/**
 * - `same`: the cluster was created from this path.
 * - `renamed`: it was created from this file, which had another path then.
 * - `orphaned`: its file is gone, and nothing shows whether this is that file.
 * - `unrelated`: it belongs to another file, or to none.
 */
export type FileRelation = 'same' | 'renamed' | 'orphaned' | 'unrelated';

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
  // A new checkout at the same path replaces the project, unless the project was only renamed.
  if (clusterFile === path) return isProjectDir(dir) || !isStillInParent() ? 'same' : 'unrelated';
  if (isProjectDir(dir) || tryOrUndefined(() => realpathSync(oldDir)) === dir) {
    if (basename(clusterFile) === basename(path)) return 'renamed';
    if (existsSync(`${dir}/${basename(clusterFile)}`)) return 'unrelated';
    return basename(clusterFile, '.yml') === basename(path, '.yaml') ? 'renamed' : 'orphaned';
  }
  // A checkout keeps its cluster while it is on a branch without the file.
  return existsSync(clusterFile) || isStillInParent() ? 'unrelated' : 'orphaned';
}

/** Records the identity of the directory that holds the plan's cluster file, if it has one. */
export function withProjectIdentity(plan: ClusterPlan): ClusterPlan {
  if (plan.clusterFile === undefined) return plan;
  return { ...plan, project: { dirId: identifyDir(dirname(plan.clusterFile)) } };
}

/**
 * A rename keeps the inode number and the birth time, and a copy does not. The inode number alone
 * is reused after a delete, and the device number can change at a reboot.
 */
function identifyDir(dir: string): string | undefined {
  const stats = tryOrUndefined(() => statSync(dir, { bigint: true }));
  if (stats === undefined || stats.birthtimeNs === 0n) return undefined;
  return `${stats.ino}-${stats.birthtimeNs}`;
}
