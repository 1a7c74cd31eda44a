// Provides the initial data to the members in a Compose file, either as a mount or as restore
// commands for the user to run.
import { shellQuote } from '@corral/kit';
import { serviceName } from './compose-yaml.js';
import type { ExportedCluster, ExportedNode } from './exported-cluster.js';
import { dataDirToMount, initialDataDir, keepDirNotice, restoreCommand } from './initial-data.js';
import { storeDataDir, initialCluster, membersOf, peerUrl, volumeDir } from './store-settings.js';
import { inline } from './yaml-format.js';

/** Returns the mounts of a member's volume and of `dir`, which has the initial data. A proxy has none. */
export function dataMounts(node: ExportedNode, dir: string | undefined): readonly unknown[] {
  if (node.role !== 'member') return [];
  const volume = `${serviceName(node)}:${volumeDir}`;
  return dir === undefined ? [volume] : [volume, bindMount(dir, initialDataDir)];
}

/**
 * Returns a read-only bind mount. Uses the long `volumes` syntax, because the short one cannot express a
 * colon in a path.
 */
export function bindMount(source: string, target: string): unknown {
  return inline({ type: 'bind', source, target, read_only: true });
}

/**
 * Returns the header lines that tell the user how to provide the initial data before the first
 * start. `composeCommand` is the Docker Compose command line for this file.
 */
export function dataUsage(cluster: ExportedCluster, composeCommand: string): readonly string[] {
  const { data } = cluster;
  if (data === undefined) return [];
  const mountedDir = dataDirToMount(cluster);
  if (mountedDir !== undefined) {
    return ['', `The members start with the data in ${mountedDir}.`, keepDirNotice];
  }
  if (data.hasSnapshot !== true) return [];
  const dir = shellQuote(data.folder.replace(/^\.\//, ''));
  const absoluteDir = data.folder.startsWith('/') ? dir : `"$PWD"/${dir}`;
  const restoreCommands = membersOf(cluster).map((node) => {
    const runCommand = `${composeCommand} run --rm --no-deps -v ${absoluteDir}:${initialDataDir}:ro ${serviceName(node)}`;
    return `${runCommand} ${memberRestoreCommand(cluster, node)}`;
  });
  return ['', 'Before the first start, restore the data of each member:', ...restoreCommands];
}

/**
 * Returns the command that restores a member's data from the exported snapshot. The command must run in a
 * container that mounts the member's volume and the exported directory.
 */
export function memberRestoreCommand(cluster: ExportedCluster, node: ExportedNode): string {
  return restoreCommand(cluster, `${initialDataDir}/snapshot.db`, {
    name: node.name,
    dataDir: storeDataDir,
    peerUrl: peerUrl(node, serviceName(node)),
    initialCluster: initialCluster(cluster, serviceName),
  });
}
