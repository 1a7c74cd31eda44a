// Stops a node gracefully, as a real machine shuts down: each unit gets the stop timeout from its
// unit file. Reports which units the node is waiting for, and afterwards which had to be killed.
import type { Clock } from '@corral/kit';
import type { NodeEnd, NodeHandle } from './runtime.js';

/** The same limit that systemd gives a machine to power off (JobTimeoutSec= in poweroff.target). */
export const endLimitMs = 30 * 60_000;

const lookMs = 3_000;

/** Receives warnings for the user who is waiting for a node to stop. */
export type Tell = (text: string) => void;

/** `stop` must resolve when the node has stopped. */
export async function endNode(
  node: NodeHandle,
  end: () => Promise<NodeEnd>,
  { clock, tell }: { readonly clock: Clock; readonly tell: Tell },
): Promise<void> {
  const { name } = node.plan;
  const over = new AbortController();
  const watch = async (): Promise<void> => {
    let told: string | undefined;
    for (;;) {
      await clock.sleep(lookMs, { signal: over.signal });
      const units = (await node.stopping()).join(' ');
      over.signal.throwIfAborted();
      if (units !== told)
        tell(`${name} is waiting for ${units || 'its remaining processes'} to stop`);
      told = units;
    }
  };
  watch().catch(() => undefined);
  try {
    for (const text of describeEnd(name, await end())) tell(text);
  } finally {
    over.abort();
  }
}

function describeEnd(name: string, { killedUnits, isKilled }: NodeEnd): readonly string[] {
  const lost = 'data that it had not yet written is lost';
  return [
    ...killedUnits.map((unit) => {
      return `${unit} on ${name} did not stop within its timeout (TimeoutStopSec=) and was killed: ${lost}`;
    }),
    ...(isKilled ? [`${name} was killed before it had fully stopped: ${lost}`] : []),
  ];
}
