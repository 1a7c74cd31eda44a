// Applies the cluster file of `corral run --config`.
import { presetLayouts } from '@corral/cluster';
import { fileToSpec } from '@corral/cluster/internal';
import type { ClusterFile } from '@corral/cluster/internal';
import type { BootFlags } from '@corral/test-environment/internal';
import { withFileFlags } from '../../options/cluster-file.js';

export function withFileOptions<Flags extends BootFlags>(flags: Flags, file: ClusterFile): Flags {
  const fileSpec = fileToSpec(file);
  const merged = withFileFlags(flags, file);
  const { preset = 'plain', loadImage = [] } = fileSpec;
  const needsContainers =
    presetLayouts[preset].runtime === 'docker' ||
    loadImage.length > 0 ||
    process.platform !== 'linux';
  const isAutomatic = (merged.runtime ?? 'auto') === 'auto';
  return { ...merged, fileSpec, ...(needsContainers && isAutomatic && { runtime: 'docker' }) };
}
