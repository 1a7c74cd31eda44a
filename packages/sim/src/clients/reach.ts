// How a question of a client reaches a member, and the answer the client. Either may be lost with the member,
// or come too late.
import type { App } from '@corral/kv-raft/parts';
import type { Cluster, Machine } from '../machine/machine.js';
import type { SimProcess } from '../time/process.js';

export type Reached = { readonly app: App | undefined; readonly process: SimProcess };

/** `nobody`: no member was there to take the question. `lost`: it may have been taken. */
export type Unanswered = 'nobody' | 'lost';

/** Calls `onResult` once. */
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
