// Reads the files of a cluster's directory. Only a missing file counts as absent. Any other error,
// such as EMFILE or EACCES, is thrown, because callers delete clusters based on what is absent.
import { lstatSync, readFileSync, readdirSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { systemErrorCode, tryOrUndefined } from '@corral/kit';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { migratePlan } from './migrate-plan.js';
import type { StoredPlan } from './migrate-plan.js';

/** Returns the stats of `path` without following a symlink, or undefined if it does not exist. */
export function findEntry(path: string): Stats | undefined {
  return unlessMissing(() => lstatSync(path));
}

export function listEntries(dir: string): readonly string[] {
  return unlessMissing(() => readdirSync(dir)) ?? [];
}

/** Returns undefined unless `path` is a regular file. */
export function readText(path: string): string | undefined {
  return unlessMissing(() => (statSync(path).isFile() ? readFileSync(path, 'utf8') : undefined));
}

/** Returns undefined if the file is missing or damaged. */
export function readPlanFile(path: string): ClusterPlan | undefined {
  const text = readText(path);
  return text === undefined ? undefined : tryOrUndefined(() => parsePlan(text));
}

/** Throws if `text` is not a plan. */
export function parsePlan(text: string): ClusterPlan {
  const plan = JSON.parse(text) as Partial<StoredPlan>;
  if (plan.schema !== 1 || !Array.isArray(plan.nodes)) throw new Error('it is not a cluster plan');
  return migratePlan(plan as StoredPlan);
}

export function isMissingError(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR'].includes(systemErrorCode(error) ?? '');
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isMissingError(error)) return undefined;
    throw error;
  }
}
