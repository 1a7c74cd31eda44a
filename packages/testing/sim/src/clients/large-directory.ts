// A v2 client that repeatedly fills a large directory, lists it recursively, and deletes it with
// one request.
import type { Prng } from '@corral/kit';
import type { SimContext } from '../machine/machine.js';
import { request } from '../network/http.js';
import type { HttpRequest } from '../network/http.js';
import { roundTrip } from './round-trip.js';

const keyCount = 600;
const valueLength = 2_048;
const directory = '/v2/keys/large';
const retryMs = 100;
const pauseMs = 6_000;

type TextResponse = { readonly status: number; readonly body: string };

export class LargeDirectoryClient {
  readonly #sim: SimContext;
  readonly #prng: Prng;
  #pending = 0;
  #valueCount = 0;
  #stopped = false;

  constructor(sim: SimContext) {
    this.#sim = sim;
    this.#prng = sim.prng.fork('large directory');
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stopped = true;
  }

  findRecoveryProblem(): string | undefined {
    return this.#pending === 0 ? undefined : `${this.#pending} large requests got no response`;
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      const urls = Array.from({ length: keyCount }, (_, i) => `${directory}/k${i}`);
      await Promise.all(urls.map((url) => this.#write(url)));
      await Promise.all([this.#list(), this.#list()]);
      await this.#send({ method: 'DELETE', url: `${directory}?recursive=true` });
      await this.#sim.sleep(2 * pauseMs * this.#prng.next());
    }
  }

  async #write(url: string): Promise<void> {
    for (;;) {
      // Values must be unique, because the checker identifies a write by its value.
      this.#valueCount += 1;
      const body = `value=${`large${this.#valueCount}`.padEnd(valueLength, '-')}`;
      const { status = 0 } = (await this.#send({ method: 'PUT', url, body })) ?? {};
      if (status === 200 || status === 201 || this.#stopped) return;
      await this.#sim.sleep(retryMs);
    }
  }

  async #list(): Promise<void> {
    const response = await this.#send({
      method: 'GET',
      url: `${directory}?quorum=true&recursive=true`,
    });
    if (response?.status !== 200 || this.#stopped) return;
    const { node } = JSON.parse(response.body) as { node: { nodes?: readonly unknown[] } };
    this.#sim.verdicts.count('large listings');
    this.#sim.verdicts.expect(node.nodes?.length === keyCount, 'a listing has all keys', () => {
      return `${node.nodes?.length} of ${keyCount} keys were listed`;
    });
  }

  /** Returns undefined if there was no response. */
  async #send(httpRequest: HttpRequest): Promise<TextResponse | undefined> {
    const machine = this.#sim.machines[this.#prng.below(this.#sim.machines.length)];
    this.#pending += 1;
    const response = await new Promise<TextResponse | string>((resolve) => {
      roundTrip<TextResponse>(
        this.#sim,
        machine,
        () => `${httpRequest.method} ${httpRequest.url}`,
        ({ app, process }, respond) => {
          if (app === undefined) return;
          const onEnd = ({ status }: { status: number }, body: string): void =>
            respond({ status, body });
          request(app, process, httpRequest, { onEnd });
        },
        resolve,
      );
    });
    this.#pending -= 1;
    return typeof response === 'string' ? undefined : response;
  }
}
