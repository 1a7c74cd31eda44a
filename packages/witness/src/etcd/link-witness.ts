// A fault proxy that listens on no ports. The caller inserts it into existing connections to
// members. It serves long-running applications, so it does not record requests.
import type { Socket } from 'node:net';
import type { Clock } from '@corral/kit';
import { Disguise } from './calls/disguise.js';
import { beginLink } from './links/begin-link.js';
import { Pair } from './links/pair.js';
import { LocalEnd } from './local-end.js';
import type { FailureKind } from '../names/seen.js';
import type { NextFailure } from '../run/awaited-failures.js';
import { EtcdRun } from './run/run.js';
import { Store } from './run/store.js';
import type { KillLeader } from './run/store.js';

export type LinkWitnessOptions = {
  readonly clock: Clock;
  /** Returns the current client URLs of all members. */
  readonly members: () => readonly string[];
  readonly killLeader: KillLeader;
};

export class LinkWitness {
  readonly #run: EtcdRun;
  readonly #disguise = new Disguise();

  constructor({ clock, members, killLeader }: LinkWitnessOptions) {
    this.#run = new EtcdRun(clock, new Store(members, killLeader), { isNoted: false });
  }

  /** Injects a fault into the `count`th request from now on that matches `name`, in which `*` matches any text. */
  failNext(name: string, kind: FailureKind, count: number): NextFailure {
    return this.#run.failNext(name, kind, count);
  }

  /**
   * Wraps `member`, a connection to the member at `url`, and returns the socket that the client
   * should use instead.
   */
  before(member: Socket, url: string): LocalEnd {
    const [outer, inner] = LocalEnd.pair();
    // The cast is safe: `InMemorySocket` has every socket method that `ProxiedConnection` calls.
    const client = inner as unknown as Socket;
    const pair = new Pair({ client, member, wire: client }, url, () => Promise.resolve(true));
    client.once('data', (first: Buffer) => {
      if (speaksHttp(first)) beginLink(pair, this.#run, this.#disguise);
      else passUntouched(pair);
      client.emit('data', first);
    });
    return outer;
  }
}

/** A connection of any HTTP version starts with an uppercase letter, whereas TLS starts with byte 22. */
function speaksHttp([first = 0]: Buffer): boolean {
  return first >= 65 && first <= 90;
}

function passUntouched(pair: Pair): void {
  pair.client.on('data', (bytes: Buffer) => pair.send(pair.member, bytes));
  pair.member.on('data', (bytes: Buffer) => pair.send(pair.client, bytes));
}
