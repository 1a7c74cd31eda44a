// How the members of a new cluster come to the data that were exported with it. Corral's store begins with them
// by itself; a real etcd needs its own `etcdctl snapshot restore` before, and keys of the v2 API afterwards.
import { shellQuote } from '@corral/kit';
import type { ExportedCluster, ExportedStore } from './exported-cluster.js';

/** Where members of Corral's store find them. */
export const initialDataFolder = '/initial-data';

/** For engines that start no container whose mounted folder is gone. */
export const keepFolder =
  'Keep that directory: no member starts without it. Before you delete it, remove the lines in this file that mount it.';

/** Data that the store reads when it begins. */
export function dataToMount({ store, data }: ExportedCluster): string | undefined {
  return store.kind === 'corral' ? data?.folder : undefined;
}

/** Their folder on a machine that runs one member. */
export const dataOnMachine = ({ token }: ExportedCluster): string =>
  `/var/lib/${token}-initial-data`;

/** For people: the data have to be on each machine before its member starts. */
export function copyCommand(cluster: ExportedCluster, folder: string): string {
  return `scp -r ${shellQuote(folder)} MACHINE:${dataOnMachine(cluster)}`;
}

export type RestoreSettings = {
  readonly name: string;
  readonly dataDir: string;
  readonly peerUrl: string;
  readonly initialCluster: string;
};

/** Makes the folder of a member, of the file at `snapshot`. */
export function restoreCommand(
  { store, token }: ExportedCluster,
  snapshot: string,
  { name, dataDir, peerUrl, initialCluster }: RestoreSettings,
): string {
  const words = [
    restorer(store),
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
  return words.map(shellQuote).join(' ');
}

/** From etcd 3.6 on, which has no v2 API, `etcdctl` restores nothing. */
const restorer = ({ servesV2 }: ExportedStore): string => (servesV2 ? 'etcdctl' : 'etcdutl');

/** Writes the keys of the v2 API through the member at `endpoint`; undefined where there are none. */
export function importCommand({ data }: ExportedCluster, endpoint: string): string | undefined {
  if (data?.v2Keys === undefined) return undefined;
  const hidden = data.v2Keys.hidden.flatMap((key) => ['--hidden', key]);
  const file = ['--snap', `${data.folder}/v2-keys.json`];
  const words = ['--no-sync', '--endpoints', endpoint, 'import', ...file, ...hidden];
  return `etcdctl ${words.map(shellQuote).join(' ')}`;
}
