// Fills in the flags that the command line omits from a cluster file.
import { listValues, splitEntry } from '@corral/cluster/internal';
import type { ClusterFile } from '@corral/cluster/internal';

type MapFlags = { readonly set?: readonly string[]; readonly cloudConfig?: readonly string[] };

/** A flag replaces its key, except that `--set` and `--cloud-config` replace only their own entry. */
export function withFileFlags<Flags extends MapFlags>(flags: Flags, file: ClusterFile): Flags {
  const singleKeys = ['preset', 'runtime', 'central', 'workers', 'store', 'failover'] as const;
  return {
    ...Object.fromEntries(singleKeys.map((key) => [key, listValues(file, key)?.[0]])),
    port: listValues(file, 'port'),
    mount: listValues(file, 'mount'),
    loadImage: listValues(file, 'load-image'),
    publish: listValues(file, 'publish'),
    ...flags,
    set: mergeEntries(listValues(file, 'set'), flags.set),
    cloudConfig: mergeEntries(listValues(file, 'cloud-config'), flags.cloudConfig),
  };
}

function mergeEntries(
  fileEntries: readonly string[] = [],
  flagEntries: readonly string[] = [],
): readonly string[] {
  const names = new Set(flagEntries.map((entry) => splitEntry(entry)[0]));
  return [...fileEntries.filter((entry) => !names.has(splitEntry(entry)[0])), ...flagEntries];
}
