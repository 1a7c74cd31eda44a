// Runs a streaming request against a random member. The client reconnects to a random member when
// the response ends, when the member dies, or after a random time.
import type { Prng } from '@corral/kit';
import type { SimContext } from '../machine/machine.js';
import { request } from '../network/http.js';
import type { HttpResponseHead, HttpRequest } from '../network/http.js';

type StreamHandler = {
  readonly buildRequest: () => HttpRequest;
  readonly onText: (text: string) => void;
  /** Called when the server ends the response. */
  readonly onEnd?: (response: HttpResponseHead) => void;
};

const retryMs = 100;
const connectionLifetimeMaxMs = 8_000;

export function streamForever(sim: SimContext, prng: Prng, handler: StreamHandler): void {
  const { network, loop, machines } = sim;
  const { process, app } = machines[prng.below(machines.length)] ?? {};
  const httpRequest = handler.buildRequest();
  const reconnect = (): void => streamForever(sim, prng, handler);
  if (process === undefined || app === undefined) {
    sim.schedule(retryMs, reconnect);
    return;
  }
  let isFinished = false;
  const finish = (): void => {
    if (isFinished) return;
    isFinished = true;
    removeDeathListener();
    sim.schedule(retryMs * prng.next(), reconnect);
  };
  /** The arrival time of the last chunk. Later chunks must not overtake it. */
  let arrivesAt = 0;
  const deliver = (callback: () => void): void => {
    arrivesAt = Math.max(arrivesAt, loop.now + network.delay());
    loop.scheduleAt(arrivesAt, () => {
      if (!isFinished) callback();
    });
  };
  const removeDeathListener = process.onDeath(() => deliver(finish));
  process.after(network.delay(), () => {
    const abort = request(app, process, httpRequest, {
      onChunk: (text) => deliver(() => handler.onText(text)),
      onEnd: (response) =>
        deliver(() => {
          handler.onEnd?.(response);
          finish();
        }),
    });
    sim.schedule(connectionLifetimeMaxMs * prng.next(), () => {
      if (!isFinished) abort();
      finish();
    });
  });
}
