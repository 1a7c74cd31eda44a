// Decides which named volumes of a project are the same, and which of them are shared between nodes. Does no I/O.
import type { ComposeLayout } from '../../model/plan/compose-plan.js';
import { countReplicas, listServices } from './config.js';
import type { ComposeConfig } from './config.js';

export type NamedVolume = {
  /** The first of the keys that refer to the volume. */
  readonly key: string;
  readonly isShared: boolean;
};

/** `key` must be one that a service mounts. */
export function resolveVolume(
  config: ComposeConfig,
  key: string,
  layout: ComposeLayout,
): NamedVolume {
  const getName = (source: string): string =>
    (layout >= 2 ? config.volumes?.[source]?.name : undefined) ?? `${config.name}_${source}`;
  const users = listServices(config)
    .map(([, service]) => ({
      count: countReplicas(service),
      mounts: (service.volumes ?? []).filter(
        ({ type, source }) =>
          type === 'volume' && source !== undefined && getName(source) === getName(key),
      ),
    }))
    .filter(({ mounts }) => mounts.length > 0);
  const mounts = users.flatMap((user) => user.mounts);
  const containerCount = users.reduce((sum, { count }) => sum + count, 0);
  return {
    key: mounts.flatMap(({ source }) => source ?? []).sort()[0] ?? key,
    isShared:
      containerCount > 1 && (layout >= 2 || mounts.some((mount) => mount.read_only !== true)),
  };
}
