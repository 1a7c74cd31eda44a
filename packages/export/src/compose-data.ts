// How the members of a file for Docker Compose come to their data: as a mount, or by commands for people. Pure.
import { shellQuote } from '@corral/kit';
import { serviceName, value } from './compose-text.js';
import type { ExportedCluster, ExportedNode } from './exported-cluster.js';
import { dataToMount, initialDataFolder, keepFolder, restoreCommand } from './initial-data.js';
import { dataFolder, initialCluster, membersOf, peerUrl } from './store-settings.js';

/** A line of `volumes`, or nothing. The short form has no way to write a colon. */
export function dataMount(node: ExportedNode, folder: string | undefined): string {
  if (node.role !== 'member' || folder === undefined) return '';
  const target = `target: ${initialDataFolder}, read_only: true`;
  return `      - { type: bind, source: ${value(folder)}, ${target} }\n`;
}

/** Before the first start. `composeCommand`: that of Docker Compose for this file. */
export function dataUsage(cluster: ExportedCluster, command: string): readonly string[] {
  const { data } = cluster;
  if (data === undefined) return [];
  const mounted = dataToMount(cluster);
  if (mounted !== undefined) {
    return ['', `The members start with the data in ${mounted}.`, keepFolder];
  }
  if (data.hasSnapshot !== true) return [];
  const folder = shellQuote(data.folder.replace(/^\.\//, ''));
  const from = data.folder.startsWith('/') ? folder : `"$PWD"/${folder}`;
  const restores = membersOf(cluster).map((node) => {
    const run = `${command} run --rm --no-deps -v ${from}:${initialDataFolder}:ro ${serviceName(node)}`;
    return `${run} ${restoreMember(cluster, node)}`;
  });
  return ['', 'Before the first start, restore the data of each member:', ...restores];
}

/** Run in a container with the volume of the member and the exported folder. */
export function restoreMember(cluster: ExportedCluster, node: ExportedNode): string {
  return restoreCommand(cluster, `${initialDataFolder}/snapshot.db`, {
    name: node.name,
    dataDir: dataFolder,
    peerUrl: peerUrl(node, serviceName(node)),
    initialCluster: initialCluster(cluster, serviceName),
  });
}
