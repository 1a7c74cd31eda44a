// Chooses fleet's `agent_ttl` for a new cluster. The nodes share the CPU of one host, and fleet sends its
// heartbeats and outage votes a fixed number of times per TTL, so many workers need a longer TTL.
import type { CloudConfigFile, ClusterSpec, NodePlan, PlanWarning } from '../plan/cluster-plan.js';
import { defaultCloudConfigs } from '../plan/presets.js';
import {
  agentTtlOption,
  hasUserAgentTtl,
  setsAgentTtl,
} from '../store-settings/agent-ttl-setting.js';
import { toFlagEntries } from '../store-settings/requested-settings.js';

const presetTtlWorkersMax = 20;

/**
 * For a cluster with many workers, replaces the preset's `agent_ttl` with one second per worker, unless the
 * user has set a TTL.
 */
export function chooseAgentTtl(spec: ClusterSpec): {
  readonly automaticAgentTtl?: string;
  readonly warnings: readonly PlanWarning[];
} {
  const { workers, preset = 'plain', set = {}, cloudConfigs } = spec;
  const hasPresetTtl = setsAgentTtl(defaultCloudConfigs[preset].worker);
  const hasTtlOption = toFlagEntries(set).some(([name]) => name === agentTtlOption);
  if (workers <= presetTtlWorkersMax || !hasPresetTtl || hasTtlOption) return { warnings: [] };
  const fileWithTtl = Object.values(cloudConfigs).find((file) => setsAgentTtl(file?.text ?? ''));
  if (fileWithTtl !== undefined) return { warnings: [{ text: describePartialTtl(fileWithTtl) }] };
  const text = `using an agent_ttl of ${workers}s, because the heartbeats of ${workers} workers could overload this host with the preset's TTL: the units of a lost machine move after ${workers} s. To choose another TTL, use --set ${agentTtlOption}=DURATION`;
  return { automaticAgentTtl: `${workers}s`, warnings: [{ text }] };
}

/** Warns if the node's cloud-config replaces the automatic TTL, which other nodes may still use. */
export function agentTtlWarnings(node: NodePlan): readonly string[] {
  const { automaticAgentTtl, options, cloudConfig } = node;
  if (automaticAgentTtl === undefined || options?.[agentTtlOption] !== undefined) return [];
  return hasUserAgentTtl(node) ? [describePartialTtl(cloudConfig)] : [];
}

function describePartialTtl({ file }: CloudConfigFile): string {
  return `${file} sets agent_ttl only for its nodes, and all machines need the same value: to set it for all, use --set ${agentTtlOption}=DURATION`;
}
