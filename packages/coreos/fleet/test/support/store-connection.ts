// A connection to the store that a test can cut, and that can wait until no request is in flight.
import { setImmediate } from 'node:timers/promises';
import { ClientError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';

export class StoreConnection {
  readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  isCut = false;
  /** If set, requests for matching keys fail even when `isCut` is false. */
  cutKeys: RegExp | undefined;
  /** If set, requests on a cut connection hang until this resolves. */
  stall: Promise<void> | undefined;
  /** While set, a watch that gets an event hangs for good, as on a broken connection. */
  hangsWatches = false;
  hangingWatchCount = 0;
  /** Runs before a watch gets an event, which it can delay or turn into an error. */
  beforeEvent: (() => Promise<unknown>) | undefined;
  /** The key of each request, except for watches. */
  readonly requestedKeys: string[] = [];
  #inFlight = 0;

  constructor(client: EtcdClient) {
    const keys = new Proxy(client.keys, {
      get: (target, name) => {
        const method = Reflect.get(target, name) as (...args: unknown[]) => Promise<unknown>;
        return (...args: unknown[]) =>
          this.#send(String(args[0]), () => method.apply(target, args));
      },
    });
    this.etcd = { keys, watch: (key, options) => this.#relay(client.watch(key, options)) };
  }

  /** Resolves when no request is in flight, and the last response has not triggered another one. */
  async waitUntilIdle(): Promise<void> {
    for (let idleIterations = 0; idleIterations < 5; idleIterations += 1) {
      await setImmediate();
      if (this.#inFlight > 0) idleIterations = 0;
    }
  }

  async *#relay(events: ReturnType<EtcdClient['watch']>): ReturnType<EtcdClient['watch']> {
    for await (const event of events) {
      if (this.hangsWatches) {
        this.hangingWatchCount += 1;
        await new Promise(() => undefined);
      }
      await this.beforeEvent?.();
      yield event;
    }
  }

  async #send(key: string, request: () => Promise<unknown>): Promise<unknown> {
    this.requestedKeys.push(key);
    if (this.isCut || this.cutKeys?.test(key) === true) {
      await this.stall;
      throw new ClientError('E_NO_ENDPOINT', 'the connection is cut');
    }
    this.#inFlight += 1;
    try {
      return await request();
    } finally {
      this.#inFlight -= 1;
    }
  }
}
