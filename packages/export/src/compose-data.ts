// Provides the initial data to the members in a Compose file, either as a mount or as restore
// commands for the user to run.
import { shellQuote } from '@corral/kit';
import { serviceName, value } from './compose-text.js';
import type { ExportedCluster, ExportedNode } from './exported-cluster.js';
import { dataToMount, initialDataFolder, keepFolder, restoreCommand } from './initial-data.js';
import { dataFolder, initialCluster, membersOf, peerUrl } from './store-settings.js';

/**
 * Returns the `volumes` entry that mounts `dir` into a member, or an empty string. It uses the long
 * syntax because the short one cannot express a colon in a path.
 */
export function dataMount(node: ExportedNode, dir: string | undefined): string {
  if (node.role !== 'member' || dir === undefined) return '';
  const target = `target: ${initialDataFolder}, read_only: true`;
  return `      - { type: bind, source: ${value(dir)}, ${target} }\n`;
}

/**
 * Returns the instructions about the initial data that apply before the first start.
 * `composeCommand` is the Docker Compose command for this file.
 */
export function dataUsage(cluster: ExportedCluster, composeCommand: string): readonly string[] {
  const { data } = cluster;
  if (data === undefined) return [];
  const mountedDir = dataToMount(cluster);
  if (mountedDir !== undefined) {
    return ['', `The members start with the data in ${mountedDir}.`, keepFolder];
  }
  if (data.hasSnapshot !== true) return [];
  const dir = shellQuote(data.folder.replace(/^\.\//, ''));
  const absoluteDir = data.folder.startsWith('/') ? dir : `"$PWD"/${dir}`;
  const restoreCommands = membersOf(cluster).map((node) => {
    const runCommand = `${composeCommand} run --rm --no-deps -v ${absoluteDir}:${initialDataFolder}:ro ${serviceName(node)}`;
    return `${runCommand} ${restoreMember(cluster, node)}`;
  });
  return ['', 'Before the first start, restore the data of each member:', ...restoreCommands];
}

/**
 * Returns the command that restores a member's data. It must run in a container that mounts the
 * member's volume and the exported directory.
 */
export function restoreMember(cluster: ExportedCluster, node: ExportedNode): string {
  return restoreCommand(cluster, `${initialDataFolder}/snapshot.db`, {
    name: node.name,
    dataDir: dataFolder,
    peerUrl: peerUrl(node, serviceName(node)),
    initialCluster: initialCluster(cluster, serviceName),
  });
}
