// A proxy for one member that injects no faults. It can hold back requests, for example while the
// cluster has no leader.
import type { Clock } from '@corral/kit';
import { parseMemberAddress } from './connections/address.js';
import { MemberProxy } from './connections/member-proxy.js';
import type { ProxyTlsOptions } from './connections/member-proxy.js';
import type { ProxiedConnection } from './connections/proxied-connection.js';

export class PassThroughProxy {
  #proxy: MemberProxy | undefined;
  /** The data that clients have sent since `hold`. Undefined while requests are not being held. */
  #heldData: [connection: ProxiedConnection, bytes: Buffer][] | undefined;
  #holdCount = 0;
  connections = 0;

  /** Starts a proxy for `member` on a free port. Throws `WitnessError` if `member` is not an http URL. */
  static async open(options: {
    readonly member: string;
    readonly clock: Clock;
    readonly tls?: ProxyTlsOptions | undefined;
  }): Promise<PassThroughProxy> {
    const proxy = new PassThroughProxy();
    const { clock, tls } = options;
    const onConnection = (connection: ProxiedConnection): void => proxy.#forward(connection);
    proxy.#proxy = await MemberProxy.open({
      clock,
      tls,
      onConnection,
      member: parseMemberAddress(options.member),
    });
    return proxy;
  }

  get url(): string {
    return this.#proxy?.url ?? '';
  }

  get isUsed(): boolean {
    return this.connections > 0;
  }

  /** Buffers client data until `release` has been called as often as `hold`. */
  hold(): void {
    this.#holdCount += 1;
    this.#heldData ??= [];
  }

  release(): void {
    this.#holdCount = Math.max(0, this.#holdCount - 1);
    if (this.#holdCount > 0) return;
    const held = this.#heldData ?? [];
    this.#heldData = undefined;
    for (const [connection, bytes] of held) connection.send(connection.member, bytes);
  }

  async close(): Promise<void> {
    await this.#proxy?.close();
  }

  #forward(connection: ProxiedConnection): void {
    this.connections += 1;
    connection.client.on('data', (bytes: Buffer) => {
      if (this.#heldData === undefined) connection.send(connection.member, bytes);
      else this.#heldData.push([connection, bytes]);
    });
    connection.member.on('data', (bytes: Buffer) => connection.send(connection.client, bytes));
  }
}
