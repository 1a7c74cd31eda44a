// Simulates a request's round trip between a client and a member. The request or the response is
// lost if the member dies or the client times out.
import type { App } from '@corral/kv-raft/parts';
import type { SimContext, Machine } from '../machine/machine.js';
import type { SimProcess } from '../time/process.js';

type RequestTarget = { readonly app: App | undefined; readonly process: SimProcess };

/**
 * Why there was no response. `nobody`: the member was down, so the request was not applied. `lost`:
 * the member died or the request timed out, so it may have been applied.
 */
export type NoResponse = 'nobody' | 'lost';

/** Delivers a request by calling `serve` in the member's process. Calls `onResult` exactly once. `describe` names the request in a trace. */
export function roundTrip<Response>(
  sim: SimContext,
  machine: Machine | undefined,
  describe: () => string,
  serve: (target: RequestTarget, respond: (response: Response) => void) => void,
  onResult: (result: Response | NoResponse) => void,
): void {
  const { loop, network, options, recorder } = sim;
  const { process, app } = machine ?? {};
  let isFinished = false;
  let cleanUp = (): void => undefined;
  const finish = (result: Response | NoResponse): void => {
    if (isFinished) return;
    isFinished = true;
    cleanUp();
    if (typeof result === 'string') recorder?.begin('client', `no response to ${describe()}`);
    onResult(result);
  };
  if (process === undefined || machine?.backend === undefined) {
    sim.schedule(1, () => finish('nobody'));
    return;
  }
  const onLost = (): void => finish('lost');
  const removeDeathListener = process.onDeath(() => sim.schedule(1, onLost));
  const timeout = loop.scheduleAt(loop.now + options.patienceMs, onLost);
  cleanUp = () => {
    timeout.run = undefined;
    removeDeathListener();
  };
  const received = recorder?.send('client', machine.host, describe());
  process.after(network.delay(), () => {
    received?.();
    serve({ app, process }, (response) => {
      const format = (): string =>
        `${describe()}: ${JSON.stringify(response).slice(0, 200).replaceAll('"', '')}`;
      const returned = recorder?.send(machine.host, 'client', format());
      loop.scheduleAt(loop.now + network.delay(), () => {
        returned?.();
        finish(response);
      });
    });
  });
}
