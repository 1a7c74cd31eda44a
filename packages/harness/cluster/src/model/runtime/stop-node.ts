// Stops a node gracefully, as a real machine shuts down: each unit gets the stop timeout from its
// unit file. Reports which units the node is waiting for, and afterwards which had to be killed.
import type { Clock } from '@corral/kit';
import type { NodeStopResult, NodeHandle } from './runtime.js';

/** The same limit that systemd gives a machine to power off (JobTimeoutSec= in poweroff.target). */
export const shutdownTimeoutMs = 30 * 60_000;

const pollIntervalMs = 3_000;

export type Warn = (text: string) => void;

export async function stopWithProgress(
  node: NodeHandle,
  stop: () => Promise<NodeStopResult>,
  { clock, warn }: { readonly clock: Clock; readonly warn: Warn },
): Promise<void> {
  const { name } = node.plan;
  const finished = new AbortController();
  const reportProgress = async (): Promise<void> => {
    let reportedUnits: string | undefined;
    for (;;) {
      await clock.sleep(pollIntervalMs, { signal: finished.signal });
      const units = (await node.listStoppingUnits()).join(' ');
      finished.signal.throwIfAborted();
      if (units !== reportedUnits)
        warn(`${name} is waiting for ${units || 'its remaining processes'} to stop`);
      reportedUnits = units;
    }
  };
  reportProgress().catch(() => undefined);
  try {
    for (const text of describeKills(name, await stop())) warn(text);
  } finally {
    finished.abort();
  }
}

function describeKills(name: string, { killedUnits, isKilled }: NodeStopResult): readonly string[] {
  const dataLossText = 'data that it had not yet written is lost';
  return [
    ...killedUnits.map((unit) => {
      return `${unit} on ${name} did not stop within its timeout (TimeoutStopSec=) and was killed: ${dataLossText}`;
    }),
    ...(isKilled ? [`${name} was killed before it had fully stopped: ${dataLossText}`] : []),
  ];
}
