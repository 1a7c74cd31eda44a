// Runs a streaming request against a random member. The client reconnects to a random member when
// the response ends, when the member dies, or after a random time.
import type { Prng } from '@corral/kit';
import type { Cluster } from '../machine/machine.js';
import { request } from '../network/http.js';
import type { HttpAnswer, HttpRequest } from '../network/http.js';

export type Listener = {
  /** Builds the request for the next connection. */
  readonly ask: () => HttpRequest;
  readonly onText: (text: string) => void;
  /** Called when the server ends the response. */
  readonly onEnd?: (answer: HttpAnswer) => void;
};

const retryMs = 100;
const patienceMsMax = 8_000;

/** Keeps reconnecting until the simulation ends. */
export function listen(world: Cluster, prng: Prng, listener: Listener): void {
  const { network, loop, machines } = world;
  const { process, app } = machines[prng.below(machines.length)] ?? {};
  const asked = listener.ask();
  const again = (): void => listen(world, prng, listener);
  if (process === undefined || app === undefined) {
    world.later(retryMs, again);
    return;
  }
  let isOver = false;
  const finish = (): void => {
    if (isOver) return;
    isOver = true;
    forget();
    world.later(retryMs * prng.next(), again);
  };
  /** The arrival time of the last chunk. Later chunks must not overtake it. */
  let arrivesAt = 0;
  const onWay = (arrive: () => void): void => {
    arrivesAt = Math.max(arrivesAt, loop.now + network.delay());
    loop.at(arrivesAt, () => {
      if (!isOver) arrive();
    });
  };
  const forget = process.onDeath(() => onWay(finish));
  process.after(network.delay(), () => {
    const end = request(app, process, asked, {
      onPiece: (text) => onWay(() => listener.onText(text)),
      onEnd: (answer) =>
        onWay(() => {
          listener.onEnd?.(answer);
          finish();
        }),
    });
    // The client also disconnects at a random time.
    world.later(patienceMsMax * prng.next(), () => {
      if (!isOver) end();
      finish();
    });
  });
}
