// Provides the exported data to the members of a new cluster. Corral's store loads it at startup. A
// real etcd needs `etcdctl snapshot restore` before it starts, and an import of the v2 keys
// afterwards.
import { shellQuote } from '@corral/kit';
import type { ExportedCluster, ExportedStore } from './exported-cluster.js';

/** The directory in the container where Corral's store finds the initial data. */
export const initialDataDir = '/initial-data';

/**
 * A header line that warns against deleting the directory with the initial data. Some export targets refuse
 * to start a container once its mounted directory has been deleted.
 */
export const keepDirNotice =
  'Keep that directory: no member starts without it. Before you delete it, remove the lines in this file that mount it.';

/**
 * Returns the directory of initial data to mount into the members, if there is one. Undefined for a real
 * etcd, because only Corral's store can load initial data at startup.
 */
export function dataDirToMount({ store, data }: ExportedCluster): string | undefined {
  return store.kind === 'corral' ? data?.folder : undefined;
}

export const machineDataDir = ({ token }: ExportedCluster): string =>
  `/var/lib/${token}-initial-data`;

export function copyCommand(cluster: ExportedCluster, dir: string): string {
  return `scp -r ${shellQuote(dir)} MACHINE:${machineDataDir(cluster)}`;
}

type RestoreSettings = {
  readonly name: string;
  readonly dataDir: string;
  readonly peerUrl: string;
  readonly initialCluster: string;
};

export function restoreCommand(
  { store, token }: ExportedCluster,
  snapshot: string,
  { name, dataDir, peerUrl, initialCluster }: RestoreSettings,
): string {
  const args = [
    restoreTool(store),
    'snapshot',
    'restore',
    snapshot,
    '--data-dir',
    dataDir,
    '--name',
    name,
    '--initial-cluster',
    initialCluster,
    '--initial-cluster-token',
    token,
    '--initial-advertise-peer-urls',
    peerUrl,
  ];
  return args.map(shellQuote).join(' ');
}

/**
 * Returns the program that restores a snapshot. etcd 3.6 moved `snapshot restore` to `etcdutl`. It also
 * dropped the v2 API, so `servesV2` identifies the older versions.
 */
const restoreTool = ({ servesV2 }: ExportedStore): string => (servesV2 ? 'etcdctl' : 'etcdutl');

/** Returns the etcdctl command that imports the exported v2 keys, or undefined if there are no such keys. */
export function importCommand({ data }: ExportedCluster, endpoint: string): string | undefined {
  if (data?.v2Keys === undefined) return undefined;
  const hiddenFlags = data.v2Keys.hidden.flatMap((key) => ['--hidden', key]);
  const snapFlag = ['--snap', `${data.folder}/v2-keys.json`];
  const args = ['--no-sync', '--endpoints', endpoint, 'import', ...snapFlag, ...hiddenFlags];
  return `etcdctl ${args.map(shellQuote).join(' ')}`;
}
