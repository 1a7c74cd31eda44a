// Two connections that are one to their ends: what one of them sends, how fast, and how it ends, holds for the other.
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';
import type { Connection } from '../../run/clients.js';
import type { Ports } from '../../machine/processes.js';

type Ends = {
  readonly client: Socket;
  readonly member: Socket;
  /** Carries the client's connection: with TLS another socket than `client`. */
  readonly wire: Socket;
};

export class Pair implements Connection {
  readonly client: Socket;
  readonly member: Socket;
  readonly #wire: Socket;
  /** The member's. */
  readonly url: string;
  readonly ports: Ports;
  /** Calls back when the client has ended its connection. */
  readonly onGone = (callback: () => void): void => {
    // The end comes first, and the rest only when the member has ended its side, too.
    for (const event of ['end', 'close']) this.client.once(event, callback);
  };

  /**
   * `onMemberEnd` resolves when the client may hear that the member has ended the connection, and says whether the
   * member is still there.
   */
  constructor({ client, member, wire }: Ends, url: string, onMemberEnd: () => Promise<boolean>) {
    this.client = client;
    this.member = member;
    this.#wire = wire;
    this.url = url;
    this.ports = { client: wire.remotePort ?? 0, ours: wire.localPort ?? 0 };
    // A connection that fails is reset, one that ends is ended.
    client.on('error', () => resetConnection(member));
    client.on('end', () => member.end());
    client.on('close', () => member.destroy());
    member.on('error', () => void onMemberEnd().then(() => resetConnection(wire)));
    member.on('end', () => void onMemberEnd().then((isThere) => this.#endClient(isThere)));
    client.on('drain', () => member.resume());
    member.on('drain', () => client.resume());
  }

  /** Sends to one of them; the other one waits while this one takes no more. */
  send(to: Socket, bytes: Uint8Array): void {
    if (to.destroyed || to.writableEnded || to.write(bytes)) return;
    (to === this.client ? this.member : this.client).pause();
  }

  /** A member that was killed has not said that it ends TLS. */
  #endClient(isMemberThere: boolean): void {
    const { client } = this;
    if (client === this.#wire || isMemberThere) client.end();
    else if (!client.writableEnded) {
      client.write(Buffer.alloc(0), () => resetConnection(this.#wire));
    }
  }

  /** The client still gets what was sent to it. */
  end(): void {
    this.client.end().resume();
    this.member.destroy();
  }

  reset(): void {
    resetConnection(this.#wire);
    this.member.destroy();
  }

  destroy(): void {
    this.client.destroy();
    this.member.destroy();
  }
}
