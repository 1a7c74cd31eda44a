// Decides whether Corral created a directory in CORRAL_HOME/clusters. CORRAL_HOME may be one of the
// user's own directories, so the location alone proves nothing.
import { join } from 'node:path';
import { findEntry, listEntries, readPlanFile, readText } from './state-files.js';

/**
 * The name of the file that marks a directory as Corral's. It holds the PID of the cluster's creator. Every
 * release writes this file before it renames the new directory to the cluster's name.
 */
export const markerName = 'maker';

/**
 * Who created a cluster's directory. An empty directory counts as `absent`, because a new cluster can replace
 * it without loss.
 */
export type Ownership = 'corral' | 'foreign' | 'absent';

/**
 * Matches the file names that earlier releases used in a cluster's directory. Those releases deleted files in
 * no particular order, so an interrupted removal may have left any of these files without the marker file.
 * Today the marker file is deleted last.
 */
const knownEntryPattern = new RegExp(
  `^(${[
    'maker|build-time|kept|proven|secret|hold|keeper\\.log|ca\\.pem|page\\.html|plan\\.json\\.tmp',
    '(plan|owner|members|page|system-calls)\\.json',
    'nodes|discovery|dev|ssh|shell|tls|kubernetes|initial-data|in-front|discarded',
    'corral-etcd-shim|system-\\w{6}',
  ].join('|')})$`,
);

/** Files whose name and content together are specific to Corral. */
const distinctiveFiles = {
  'keeper.log': /^\{"time":"[^"]+","level":/m,
  'page.json': /^\{"port":\d+,"token":"[\w-]+"\}\n$/,
  'owner.json': /^\{"pid":\d+,"startTime":\d+\}$/,
};
const distinctiveNodePaths = [
  'inside/own/boot-id',
  'given/files.tar',
  'root/usr/lib/systemd/system/etcd2.service',
];

/** Determines whether Corral created `dir`. Throws if the directory cannot be read. */
export function findOwnership(dir: string): Ownership {
  if (hasMarkerOrPlan(dir)) return 'corral';
  if (findEntry(dir)?.isDirectory() === false) return 'foreign';
  const names = listEntries(dir);
  if (names.length === 0) return 'absent';
  // Look for the marker again, because another command may have just created the cluster.
  return isRemnant(dir, names) || hasMarkerOrPlan(dir) ? 'corral' : 'foreign';
}

/** Whether `dir` holds what `createPlan` writes before it renames a directory, and nothing else. */
export function isStagingDir(dir: string): boolean {
  return (
    findEntry(dir)?.isDirectory() === true &&
    listEntries(dir).every((name) => [markerName, 'owner.json', 'plan.json'].includes(name)) &&
    findOwnership(dir) !== 'foreign'
  );
}

function hasMarkerOrPlan(dir: string): boolean {
  return (
    /^\d+\n$/.test(readText(join(dir, markerName)) ?? '') ||
    readPlanFile(join(dir, 'plan.json')) !== undefined
  );
}

/**
 * Whether `dir`, whose entries are `names`, is left over from a cluster that has lost its marker file and its
 * plan.
 */
function isRemnant(dir: string, names: readonly string[]): boolean {
  if (!names.every((name) => knownEntryPattern.test(name))) return false;
  const nodePaths = listEntries(join(dir, 'nodes')).flatMap((node) =>
    distinctiveNodePaths.map((path) => join('nodes', node, path)),
  );
  return (
    // Count the directory as a remnant if all its files are empty, as after a crash or on a full disk.
    names.every((name) => readText(join(dir, name)) === '') ||
    Object.entries(distinctiveFiles).some(([name, pattern]) => {
      const text = readText(join(dir, name));
      return text !== undefined && pattern.test(text);
    }) ||
    nodePaths.some((path) => findEntry(join(dir, path)) !== undefined)
  );
}
