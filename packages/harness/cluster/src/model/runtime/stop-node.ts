// Stops a node gracefully, as a real machine shuts down: each unit gets the stop timeout from its
// unit file. Reports which units the node is waiting for, and afterwards which had to be killed.
import type { Clock } from '@corral/kit';
import type { NodeStopResult, NodeHandle } from './runtime.js';

/** The same limit that systemd gives a machine to power off (JobTimeoutSec= in poweroff.target). */
export const shutdownTimeoutMs = 30 * 60_000;

const pollIntervalMinMs = 3_000;
/**
 * Nodes that stop together share the host's cores. A shorter interval would report units that only wait for a
 * core, and the queries would slow the shutdown down further.
 */
const pollIntervalPerNodeMs = 500;

export type Warn = (text: string) => void;

type StopOptions = {
  readonly clock: Clock;
  readonly warn: Warn;
  /** How many nodes are stopping at the same time, including this one. */
  readonly countStopping?: () => number;
};

export async function stopWithProgress(
  node: NodeHandle,
  stop: () => Promise<NodeStopResult>,
  { clock, warn, countStopping = () => 1 }: StopOptions,
): Promise<void> {
  const { name } = node.plan;
  const finished = new AbortController();
  const reportProgress = async (): Promise<void> => {
    let reportedUnits: string | undefined;
    for (let waitedMs = 0; ;) {
      await clock.sleep(pollIntervalMinMs, { signal: finished.signal });
      waitedMs += pollIntervalMinMs;
      if (waitedMs < countStopping() * pollIntervalPerNodeMs) continue;
      waitedMs = 0;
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
