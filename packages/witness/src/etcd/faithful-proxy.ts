// An address of one member at which no request fails: those that come while nobody leads can wait.
import type { Clock } from '@corral/kit';
import { addressOf } from './links/address.js';
import { MemberProxy } from './links/member-proxy.js';
import type { Tls } from './links/member-proxy.js';
import type { Pair } from './links/pair.js';

export class FaithfulProxy {
  #proxy: MemberProxy | undefined;
  /** Sent by clients while it is held. */
  #held: [pair: Pair, bytes: Buffer][] | undefined;
  /** How many it has accepted. */
  connections = 0;

  /** Throws WitnessError. */
  static async open(options: {
    readonly member: string;
    readonly clock: Clock;
    readonly tls?: Tls | undefined;
  }): Promise<FaithfulProxy> {
    const side = new FaithfulProxy();
    const { clock, tls } = options;
    const onPair = (pair: Pair): void => side.#join(pair);
    side.#proxy = await MemberProxy.open({ clock, tls, onPair, member: addressOf(options.member) });
    return side;
  }

  get url(): string {
    return this.#proxy?.url ?? '';
  }

  /** Somebody has connected. */
  get isUsed(): boolean {
    return this.connections > 0;
  }

  /** Requests wait from now on. */
  hold(): void {
    this.#held ??= [];
  }

  release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const [pair, bytes] of held) pair.send(pair.member, bytes);
  }

  async close(): Promise<void> {
    await this.#proxy?.close();
  }

  #join(pair: Pair): void {
    this.connections += 1;
    pair.client.on('data', (bytes: Buffer) => {
      if (this.#held === undefined) pair.send(pair.member, bytes);
      else this.#held.push([pair, bytes]);
    });
    pair.member.on('data', (bytes: Buffer) => pair.send(pair.client, bytes));
  }
}
