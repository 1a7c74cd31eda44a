// A fault proxy that listens on no ports. The caller inserts it into existing connections to
// members. It serves long-running applications, so it does not record requests.
import type { Socket } from 'node:net';
import type { Clock } from '@corral/kit';
import { MemberUrlRewriter } from './calls/member-url-rewriter.js';
import { startRelay } from './connections/start-relay.js';
import { ProxiedConnection } from './connections/proxied-connection.js';
import { InMemorySocket } from './in-memory-socket.js';
import type { RequestFaultKind } from '../requests/types.js';
import type { PendingFault } from '../injection/pending-faults.js';
import { EtcdRun } from './injection/etcd-run.js';
import { StoreAdmin } from './injection/store-admin.js';
import type { KillLeader } from './injection/store-admin.js';

type InlineFaultProxyOptions = {
  readonly clock: Clock;
  /** Returns the current client URLs of all members. */
  readonly members: () => readonly string[];
  readonly killLeader: KillLeader;
};

export class InlineFaultProxy {
  readonly #run: EtcdRun;
  readonly #urlRewriter = new MemberUrlRewriter();

  constructor({ clock, members, killLeader }: InlineFaultProxyOptions) {
    this.#run = new EtcdRun(clock, new StoreAdmin(members, killLeader), { isNoted: false });
  }

  /** Injects a fault into the `count`th upcoming request that matches `name`. A `*` in `name` matches any text. */
  failNext(name: string, kind: RequestFaultKind, count: number): PendingFault {
    return this.#run.failNext(name, kind, count);
  }

  /** Ends a `no-leader` or `unavailable` outage, and forwards the requests that an `overtaken` fault is delaying. */
  endOngoingFaults(): void {
    this.#run.endOngoingFaults();
  }

  /**
   * Puts the proxy in front of `member`, a socket connected to the member at `url`. Returns the
   * socket that the client should use instead.
   */
  before(member: Socket, url: string): InMemorySocket {
    const [outer, inner] = InMemorySocket.pair();
    // The cast is safe: `InMemorySocket` has every socket method that `ProxiedConnection` calls.
    const client = inner as unknown as Socket;
    const connection = new ProxiedConnection({ client, member, rawSocket: client }, url, () =>
      Promise.resolve(true),
    );
    client.once('data', (firstChunk: Buffer) => {
      if (looksLikeHttp(firstChunk)) startRelay(connection, this.#run, this.#urlRewriter);
      else forwardUnchanged(connection);
      client.emit('data', firstChunk);
    });
    return outer;
  }
}

/** Distinguishes HTTP from TLS by the first byte. HTTP starts with an uppercase letter, and TLS with byte 22. */
function looksLikeHttp([firstByte = 0]: Buffer): boolean {
  return firstByte >= 65 && firstByte <= 90;
}

function forwardUnchanged(connection: ProxiedConnection): void {
  connection.client.on('data', (bytes: Buffer) => connection.send(connection.member, bytes));
  connection.member.on('data', (bytes: Buffer) => connection.send(connection.client, bytes));
}
