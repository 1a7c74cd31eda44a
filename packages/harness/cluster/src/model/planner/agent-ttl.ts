// Chooses fleet's `agent_ttl` for a new cluster. The nodes share the CPU of one host, and fleet sends its
// heartbeats and outage votes a fixed number of times per TTL, so many workers need a longer TTL.
import type { ClusterSpec, PlanWarning } from '../plan/cluster-plan.js';
import { defaultCloudConfigs } from '../plan/presets.js';
import { toFlagEntries } from '../store-settings/requested-settings.js';

const settingName = 'fleet.agent-ttl';
/** Matches the key in a cloud-config or in fleet.conf, and the variable in a drop-in. */
const settingPattern = /^[^#\n]*agent[-_]ttl/im;
const presetTtlWorkersMax = 20;

/**
 * Replaces a preset's TTL with one second per worker, unless the user has set a TTL. The choice becomes a
 * `--set` option, so that nodes that are added later inherit it.
 */
export function chooseAgentTtl(spec: ClusterSpec): {
  readonly spec: ClusterSpec;
  readonly warnings: readonly PlanWarning[];
} {
  const { workers, preset = 'plain', set = {}, cloudConfigs } = spec;
  const hasPresetTtl = settingPattern.test(defaultCloudConfigs[preset].worker);
  const hasTtlOption = toFlagEntries(set).some(([name]) => name === settingName);
  if (workers <= presetTtlWorkersMax || !hasPresetTtl || hasTtlOption)
    return { spec, warnings: [] };
  const fileWithTtl = Object.values(cloudConfigs).find((file) =>
    settingPattern.test(file?.text ?? ''),
  );
  if (fileWithTtl !== undefined) {
    const advice = `${fileWithTtl.file} sets agent_ttl only for its nodes, and all machines need the same value: to set it for all, use --set ${settingName}=DURATION`;
    return { spec, warnings: [{ text: advice }] };
  }
  const text = `using --set ${settingName}=${workers}s, because ${workers} workers share this host: the units of a lost machine move after ${workers} s. Pass that option to choose another TTL`;
  return { spec: { ...spec, set: { ...set, [settingName]: `${workers}s` } }, warnings: [{ text }] };
}
