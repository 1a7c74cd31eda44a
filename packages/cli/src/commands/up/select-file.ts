// Selects the cluster file of `corral up`, and protects other clusters from a file that was found.
import type { ClusterPlan } from '@corral/cluster';
import { findClusterFile, readClusterFile } from '@corral/cluster/internal';
import type { ClusterFile } from '@corral/cluster/internal';
import { ClusterError } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';

/** A command that names its cluster finds no file, so that it means the same in every directory. */
export async function selectClusterFile(
  clusterName: string | undefined,
  { config }: { readonly config?: string },
  context: Context,
): Promise<ClusterFile | undefined> {
  if (config !== undefined) return readClusterFile(config, context.folder);
  if (clusterName !== undefined) return undefined;
  const file = await findClusterFile(context.folder, (text) =>
    printErr(context, `warning: ${text}\n`),
  );
  // Also with --quiet, because nothing on the command line shows that a file applies.
  if (file !== undefined) printErr(context, `using ${file.file} from the current directory\n`);
  return file;
}

/** Throws ClusterError E_CLUSTER_EXISTS. */
export function requireCreatedFrom(
  { file, path }: ClusterFile,
  { name, clusterFile }: ClusterPlan,
): void {
  if (clusterFile === path) return;
  const origin = clusterFile === undefined ? 'without a file' : `from ${clusterFile}`;
  const message = `"${name}" was created ${origin}, so this directory's ${file} does not change it`;
  throw new ClusterError('E_CLUSTER_EXISTS', message, {
    remedies: [
      `set another name in ${file} to boot a second cluster, as in name: myapp`,
      `corral up ${name}  # ignores the file`,
      `corral down ${name}  # deletes its data, and frees the name`,
    ],
  });
}
