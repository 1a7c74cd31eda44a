// Streams of clients that want a member with a leader (metadata `hasleader`): as with etcd they end when none comes back.
import type { Clock } from '@corral/kit';
import type { Backend } from '../../../member/backend.js';
import type { Client, OpenStream } from './calls.js';
import { refusal } from './refusals.js';

/** Election time-outs without a leader, as seen once in each. (etcd 3.5, v3rpc/interceptor.go) */
export const leaderlessMax = 3;

export class LeaderDemand {
  readonly #backend: Backend;
  readonly #timer: { cancel(): void };
  /** What ends each open stream. */
  readonly #streams = new Set<() => void>();
  #leaderless = 0;

  constructor(backend: Backend, clock: Clock, electionMs: number) {
    this.#backend = backend;
    this.#timer = clock.every(electionMs, () => this.#look(), { background: true });
  }

  /** Opens a stream that ends without a leader. */
  open(
    open: (client: Client<object>) => OpenStream<object>,
    client: Client<object>,
  ): OpenStream<object> {
    const leave = (): boolean => this.#streams.delete(end);
    const stream = open(leaving(client, leave));
    const end = (): void => {
      client.fail(refusal('noLeader'));
      stream.closed?.();
    };
    this.#streams.add(end);
    return {
      take: (request) => stream.take(request),
      goOn: () => stream.goOn?.(),
      halfClosed: () => stream.halfClosed?.(),
      closed() {
        leave();
        stream.closed?.();
      },
    };
  }

  close(): void {
    this.#timer.cancel();
  }

  #look(): void {
    this.#leaderless = this.#backend.raft.leaderId === undefined ? this.#leaderless + 1 : 0;
    if (this.#leaderless < leaderlessMax) return;
    for (const end of this.#streams) end();
    this.#streams.clear();
  }
}

/** Tells when the stream is ended from here. */
function leaving(client: Client<object>, leave: () => void): Client<object> {
  return {
    send: (response) => client.send(response),
    end() {
      leave();
      client.end();
    },
    fail(error) {
      leave();
      client.fail(error);
    },
  };
}
