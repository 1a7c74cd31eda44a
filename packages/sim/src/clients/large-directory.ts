// A v2 client that repeatedly fills a large directory, lists it recursively, and deletes it with
// one request.
import type { Prng } from '@corral/kit';
import type { Cluster } from '../machine/machine.js';
import { request } from '../network/http.js';
import type { HttpRequest } from '../network/http.js';
import { reach } from './reach.js';

const keys = 600;
const valueLength = 2_048;
const directory = '/v2/keys/large';
const retryMs = 100;
const pauseMs = 6_000;

type Told = { readonly status: number; readonly body: string };

export class LargeDirectory {
  readonly #world: Cluster;
  readonly #prng: Prng;
  #pending = 0;
  #values = 0;
  #stopped = false;

  constructor(world: Cluster) {
    this.#world = world;
    this.#prng = world.prng.fork('large directory');
  }

  start(): void {
    void this.#live();
  }

  stop(): void {
    this.#stopped = true;
  }

  unsettled(): string | undefined {
    return this.#pending === 0 ? undefined : `${this.#pending} large requests got no response`;
  }

  async #live(): Promise<void> {
    while (!this.#stopped) {
      const names = Array.from({ length: keys }, (_, i) => `${directory}/k${i}`);
      await Promise.all(names.map((url) => this.#write(url)));
      await Promise.all([this.#list(), this.#list()]);
      await this.#ask({ method: 'DELETE', url: `${directory}?recursive=true` });
      await this.#world.pause(2 * pauseMs * this.#prng.next());
    }
  }

  async #write(url: string): Promise<void> {
    for (;;) {
      // Values must be unique, because the checker identifies a write by its value.
      this.#values += 1;
      const body = `value=${`large${this.#values}`.padEnd(valueLength, '-')}`;
      const { status = 0 } = (await this.#ask({ method: 'PUT', url, body })) ?? {};
      if (status === 200 || status === 201 || this.#stopped) return;
      await this.#world.pause(retryMs);
    }
  }

  async #list(): Promise<void> {
    const told = await this.#ask({ method: 'GET', url: `${directory}?quorum=true&recursive=true` });
    if (told?.status !== 200 || this.#stopped) return;
    const { node } = JSON.parse(told.body) as { node: { nodes?: readonly unknown[] } };
    this.#world.verdicts.count('large listings');
    this.#world.verdicts.expect(node.nodes?.length === keys, 'a listing has all keys', () => {
      return `${node.nodes?.length} of ${keys} keys were listed`;
    });
  }

  /** Sends a request to a random member. Returns undefined if there was no response. */
  async #ask(asked: HttpRequest): Promise<Told | undefined> {
    const machine = this.#world.machines[this.#prng.below(this.#world.machines.length)];
    this.#pending += 1;
    const told = await new Promise<Told | string>((resolve) => {
      reach<Told>(
        this.#world,
        machine,
        ({ app, process }, answer) => {
          if (app === undefined) return;
          const onEnd = ({ status }: { status: number }, body: string): void =>
            answer({ status, body });
          request(app, process, asked, { onEnd });
        },
        resolve,
      );
    });
    this.#pending -= 1;
    return typeof told === 'string' ? undefined : told;
  }
}
