// A witness without ports of its own: it stands in connections to members that its user has made. It serves programs
// that run long, so nothing is noted.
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
  /** The client URLs of all members as they are now. */
  readonly members: () => readonly string[];
  readonly killLeader: KillLeader;
};

export class LinkWitness {
  readonly #run: EtcdRun;
  readonly #disguise = new Disguise();

  constructor({ clock, members, killLeader }: LinkWitnessOptions) {
    this.#run = new EtcdRun(clock, new Store(members, killLeader), { isNoted: false });
  }

  /** The `count`th request of that name from now on fails; a star in it stands for any text. */
  failNext(name: string, kind: FailureKind, count: number): NextFailure {
    return this.#run.failNext(name, kind, count);
  }

  /** Takes a connection to the member at `url`, and gives the end for its client. */
  before(member: Socket, url: string): LocalEnd {
    const [outer, inner] = LocalEnd.pair();
    // It has all of a socket that a pair uses.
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

/** HTTP of all versions begins with a word in capitals, and TLS with the byte 22. */
function speaksHttp([first = 0]: Buffer): boolean {
  return first >= 65 && first <= 90;
}

function passUntouched(pair: Pair): void {
  pair.client.on('data', (bytes: Buffer) => pair.send(pair.member, bytes));
  pair.member.on('data', (bytes: Buffer) => pair.send(pair.client, bytes));
}
