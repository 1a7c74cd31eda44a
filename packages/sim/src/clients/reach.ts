// Simulates a request's round trip between a client and a member. The request or the response is
// lost if the member dies or the client times out.
import type { App } from '@corral/kv-raft/parts';
import type { Cluster, Machine } from '../machine/machine.js';
import type { SimProcess } from '../time/process.js';

export type Reached = { readonly app: App | undefined; readonly process: SimProcess };

/**
 * Why there was no response. `nobody` means that no member was there to receive the request. `lost`
 * means that the request may have been applied.
 */
export type Unanswered = 'nobody' | 'lost';

/** Delivers a request by calling `serve` in the member's process. Calls `onResult` exactly once. */
export function reach<Answer>(
  world: Cluster,
  machine: Machine | undefined,
  serve: (reached: Reached, answer: (answer: Answer) => void) => void,
  hear: (answer: Answer | Unanswered) => void,
): void {
  const { loop, network, options } = world;
  const { process, app } = machine ?? {};
  let over = false;
  let forget = (): void => undefined;
  const finish = (answer: Answer | Unanswered): void => {
    if (over) return;
    over = true;
    forget();
    hear(answer);
  };
  if (process === undefined || machine?.backend === undefined) {
    world.later(1, () => finish('nobody'));
    return;
  }
  const lost = (): void => finish('lost');
  const forgetProcess = process.onDeath(() => world.later(1, lost));
  const impatience = loop.at(loop.now + options.patienceMs, lost);
  forget = () => {
    impatience.run = undefined;
    forgetProcess();
  };
  process.after(network.delay(), () => {
    serve({ app, process }, (answer) => {
      loop.at(loop.now + network.delay(), () => finish(answer));
    });
  });
}
