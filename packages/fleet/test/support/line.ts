// A connection to the store that a test can cut, and that can wait until no request is in flight.
import { setImmediate } from 'node:timers/promises';
import { ClientError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';

export class Line {
  readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  isCut = false;
  /** Only requests for matching keys fail. */
  cutKeys: RegExp | undefined;
  #underWay = 0;

  constructor(client: EtcdClient) {
    const keys = new Proxy(client.keys, {
      get: (target, name) => {
        const method = Reflect.get(target, name) as (...words: unknown[]) => Promise<unknown>;
        return (...words: unknown[]) =>
          this.#ask(String(words[0]), () => method.apply(target, words));
      },
    });
    this.etcd = { keys, watch: (key, options) => client.watch(key, options) };
  }

  /** Resolves when no request is in flight, including follow-ups to the last response. */
  async quiet(): Promise<void> {
    for (let still = 0; still < 5; still += 1) {
      await setImmediate();
      if (this.#underWay > 0) still = 0;
    }
  }

  async #ask(key: string, request: () => Promise<unknown>): Promise<unknown> {
    if (this.isCut || this.cutKeys?.test(key) === true)
      throw new ClientError('E_NO_ENDPOINT', 'the connection is cut');
    this.#underWay += 1;
    try {
      return await request();
    } finally {
      this.#underWay -= 1;
    }
  }
}
