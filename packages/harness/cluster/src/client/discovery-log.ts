// Reads the log of a discovery service from `--replace`, which runs on no node.
import { basename, dirname } from 'node:path';
import { discoveryName } from '../model/installation/components.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { Environment } from '../model/runtime/provider.js';
import { ClusterState } from '../model/state/cluster-state.js';
import type { LogQuery, LogSource } from '../nodes/access/access.js';
import { resourceName, toClusterKey } from '../nodes/docker/engine/labels.js';
import { LogTail } from '../nodes/process/log-tail.js';

export function openDiscoveryLog(
  clusterDir: string,
  {
    environment,
    ...history
  }: Pick<LogQuery, 'since' | 'last'> & { readonly environment: Environment },
): LogSource {
  const state = new ClusterState(dirname(dirname(clusterDir)), basename(clusterDir));
  const plan = state.readPlan();
  if (plan.runtime === 'process') return new LogTail(discoveryName, state.discoveryLog, history);
  let lastTime = '';
  const next: LogSource['next'] = async () => {
    const { connectEngine } = await import('@corral/images/engine');
    const { docker } = await connectEngine(engineVariables(plan) ?? environment);
    const container = docker.getContainer(resourceName(toClusterKey(state), discoveryName));
    const since = Math.floor(Date.parse(lastTime) / 1_000) || 0;
    const log = await container.logs({ stdout: true, stderr: true, timestamps: true, since });
    // Each line starts with Docker's binary header, and a timestamp with nanoseconds.
    const lines = [...log.toString().matchAll(/(\d{4}-[\d-]+T[\d:.]+Z) (.*)/g)].filter(
      ([, time = '']) => time > lastTime,
    );
    lastTime = lines.at(-1)?.[1] ?? lastTime;
    return lines.map(([, time = '', text = '']) => ({
      node: discoveryName,
      text,
      time: new Date(time).toISOString(),
    }));
  };
  return { seen: true, next, more: next, remainder: () => [], close: () => undefined };
}
