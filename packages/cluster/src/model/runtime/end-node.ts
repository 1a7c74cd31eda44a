// Nodes that are told to end do so in their own time, as machines do: each unit has as long as its file says. What
// they wait for is told meanwhile, and what had to be killed afterwards.
import type { Clock } from '@corral/kit';
import type { NodeEnd, NodeHandle } from './runtime.js';

/** systemd gives a machine that turns itself off as long. (poweroff.target, JobTimeoutSec=) */
export const endLimitMs = 30 * 60_000;

const lookMs = 3_000;

/** Is told what whoever waits for an end has to know. */
export type Tell = (text: string) => void;

/** `end` resolves when the node has ended. */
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
