// Joins a client socket and a member socket into one connection. Data, backpressure, closes and
// resets propagate from each socket to the other.
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';
import type { Connection } from '../../injection/client-registry.js';
import { trackConnection } from '../../host/processes.js';
import type { ConnectionPorts } from '../../host/shared-snapshot.js';

type Sockets = {
  readonly client: Socket;
  readonly member: Socket;
  /** The TCP socket underneath `client`. The two differ only with TLS. */
  readonly rawSocket: Socket;
};

export class ProxiedConnection implements Connection {
  readonly client: Socket;
  readonly member: Socket;
  readonly #rawSocket: Socket;
  /** The member's client URL. */
  readonly url: string;
  readonly ports: ConnectionPorts;
  readonly onClientClose = (callback: () => void): void => {
    // Listen for 'end' as well, because 'close' fires only after the member has closed its side too.
    for (const event of ['end', 'close']) this.client.once(event, callback);
  };

  /**
   * `onMemberEnd` is called when the member closes the connection, and resolves to whether the
   * member is still up. The client's side stays open until it resolves.
   */
  constructor(
    { client, member, rawSocket }: Sockets,
    url: string,
    onMemberEnd: () => Promise<boolean>,
  ) {
    this.client = client;
    this.member = member;
    this.#rawSocket = rawSocket;
    this.url = url;
    this.ports = trackConnection(rawSocket);
    // Propagate an error as a reset, and a clean close as a clean close.
    client.on('error', () => resetConnection(member));
    client.on('end', () => member.end());
    client.on('close', () => member.destroy());
    member.on('error', () => void onMemberEnd().then(() => resetConnection(rawSocket)));
    member.on('end', () => void onMemberEnd().then((isMemberUp) => this.#endClient(isMemberUp)));
    client.on('drain', () => member.resume());
    member.on('drain', () => client.resume());
  }

  /** Writes to one of the two sockets. If its buffer is full, pauses the other socket until the buffer drains. */
  send(target: Socket, bytes: Uint8Array): void {
    if (target.destroyed || target.writableEnded || target.write(bytes)) return;
    (target === this.client ? this.member : this.client).pause();
  }

  /**
   * Closes the client's side after the member has closed its own. If the client uses TLS and the member is
   * down, resets the connection instead of closing it, because a killed member would send no close_notify
   * alert.
   */
  #endClient(isMemberUp: boolean): void {
    const { client } = this;
    if (client === this.#rawSocket || isMemberUp) client.end();
    else if (!client.writableEnded) {
      client.write(Buffer.alloc(0), () => resetConnection(this.#rawSocket));
    }
  }

  /** Closes the connection after the client has received all pending data. */
  end(): void {
    this.client.end().resume();
    this.member.destroy();
  }

  reset(): void {
    resetConnection(this.#rawSocket);
    this.member.destroy();
  }

  destroy(): void {
    this.client.destroy();
    this.member.destroy();
  }
}
