// Generates the header lines that tell the user how to load exported keys into a running real etcd.
// Each block starts with an empty line.
import { shellQuote } from '@corral/kit';
import type { ExportedCluster, Omission } from './exported-cluster.js';
import { importCommand } from './initial-data.js';

/**
 * Returns the instructions for importing the v2 keys into a running real etcd, which cannot load them at
 * startup.
 */
export function importV2KeysUsage(cluster: ExportedCluster, endpoint: string): readonly string[] {
  if (cluster.store.kind === 'corral') return [];
  const command = importCommand(cluster, endpoint);
  if (command === undefined) return [];
  const flags = '--ca-file, --cert-file and --key-file';
  return [
    '',
    `Once the members are running, import the v2 keys${certificateHint(endpoint, flags)}:`,
    command,
    "Use Corral's etcdctl for this, from its dist/bin directory.",
  ];
}

/**
 * Returns the instructions for copying the v3 and v2 keys into a running real etcd. They are for export
 * targets that cannot restore a snapshot before the members start.
 */
export function copyKeysUsage(cluster: ExportedCluster, endpoint: string): readonly string[] {
  const { name, data, store } = cluster;
  if (store.kind === 'corral') return [];
  const flags = '--dest-cacert, --dest-cert and --dest-key';
  const mirrorUsage = [
    '',
    `Once the members are running, copy the v3 keys from "${name}", which must also be running${certificateHint(endpoint, flags)}:`,
    `(eval "$(corral env -n ${shellQuote(name)} --api v3)"; etcdctl make-mirror ${endpoint})`,
    'It prints the number of copied keys every 30 seconds. Press Ctrl-C when the number stops growing.',
  ];
  return [
    ...(data?.hasSnapshot === true ? mirrorUsage : []),
    ...importV2KeysUsage(cluster, endpoint),
  ];
}

/** Reports that members of a real etcd start without the exported data. Used together with `copyKeysUsage`. */
export function dataOmissions({ store, data }: ExportedCluster): readonly Omission[] {
  if (store.kind === 'corral' || data === undefined) return [];
  if (data.hasSnapshot !== true && data.v2Keys === undefined) return [];
  const caveat = data.hasSnapshot === true ? ' (this omits v3 leases, users and revisions)' : '';
  return [
    {
      what: `the data in ${data.folder}`,
      why: 'real etcd members start empty with this target',
      instead: `copy the keys with the commands in the members' file${caveat}, or export with --store corral`,
    },
  ];
}

function certificateHint(endpoint: string, flags: string): string {
  return endpoint.startsWith('https:') ? ` (add ${flags})` : '';
}
