// Turns a cluster file into the spec of a temporary cluster, which has a name of its own.
import { readCloudConfig } from '../plan/cloud-config.js';
import type { ClusterSpec } from '../plan/cluster-plan.js';
import { inferNodeCounts } from '../plan/node-slots.js';
import { constrainNodeCounts, presetLayouts, presets } from '../plan/presets.js';
import { listValues, splitEntry } from './cluster-file.js';
import type { ClusterFile } from './cluster-file.js';
import type { FileKey } from './keys.js';

type PartialSpec = Partial<Omit<ClusterSpec, 'name'>>;

/**
 * `overrides` win as flags do. The node counts default as for `corral up`, so that a file describes
 * the same nodes everywhere. Throws ClusterError E_CLOUD_CONFIG.
 */
export function fileToSpec(file: ClusterFile, overrides: PartialSpec = {}): PartialSpec {
  const getValue = (key: FileKey): string | undefined => listValues(file, key)?.[0];
  const getChoice = <T extends string>(key: FileKey, choices: readonly T[]): T | undefined =>
    choices.find((choice) => choice === getValue(key));
  const listEntries = (key: FileKey) => (listValues(file, key) ?? []).map(splitEntry);
  const preset = overrides.preset ?? getChoice('preset', presets);
  const runtime = getChoice('runtime', ['process', 'docker']);
  const store = getChoice('store', ['corral', 'etcd']);
  const cloudConfigs = {
    ...Object.fromEntries(
      listEntries('cloud-config').map(([target, path]) => [target, readCloudConfig(path)]),
    ),
    ...overrides.cloudConfigs,
  };
  const layout = preset ?? 'plain';
  const counts = constrainNodeCounts(layout, inferNodeCounts(presetLayouts[layout], cloudConfigs));
  return {
    clusterFile: file.path,
    preset,
    ...(runtime && { runtime }),
    ...(store && { store }),
    central: Number(getValue('central') ?? counts.central),
    workers: Number(getValue('workers') ?? counts.workers),
    failover: getChoice('failover', ['etcd', 'quick']),
    ports: listValues(file, 'port')?.map(Number),
    mount: listValues(file, 'mount'),
    loadImage: listValues(file, 'load-image'),
    publish: listValues(file, 'publish'),
    ...overrides,
    cloudConfigs,
    set: { ...Object.fromEntries(listEntries('set')), ...overrides.set },
  };
}
