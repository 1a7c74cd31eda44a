// Tells whether a node's etcd keeps its data on the disks from `--disk`. Does no I/O.
import { posix } from 'node:path';
import type { NodePlan } from '../plan/cluster-plan.js';
import { currentDataDirs } from './observed-store.js';

export function isStoreOnDisk(node: NodePlan, disks: readonly string[]): boolean {
  if (disks.length === 0) return false;
  const { dataDir, walDir = dataDir } = currentDataDirs(node);
  return [dataDir, walDir].every((dir) =>
    disks.some((path) => `${posix.resolve('/', dir)}/`.startsWith(`${path}/`)),
  );
}
