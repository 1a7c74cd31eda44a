// Ends streams that require a leader (`hasleader` metadata) when the member has had no leader for
// too long, as etcd does.
import type { Clock } from '@corral/kit';
import type { Backend } from '../../../member/common/backend.js';
import type { StreamClient, StreamHandler } from './calls.js';
import { etcdError } from './errors.js';

/**
 * Streams are ended after this many consecutive checks find no leader. There is one check per
 * election timeout (etcd 3.5, v3rpc/interceptor.go).
 */
export const leaderlessChecksMax = 3;

export class LeaderMonitor {
  readonly #backend: Backend;
  readonly #timer: { cancel(): void };
  /** For each open stream, a function that terminates it. */
  readonly #streams = new Set<() => void>();
  #leaderlessChecks = 0;

  constructor(backend: Backend, clock: Clock, electionMs: number) {
    this.#backend = backend;
    this.#timer = clock.every(electionMs, () => this.#check(), { background: true });
  }

  /** Opens a stream that is terminated if the member stays leaderless. */
  open(
    open: (client: StreamClient<object>) => StreamHandler<object>,
    client: StreamClient<object>,
  ): StreamHandler<object> {
    const unregister = (): boolean => this.#streams.delete(terminate);
    const stream = open(withUnregister(client, unregister));
    const terminate = (): void => {
      client.fail(etcdError('noLeader'));
      stream.onClose?.();
    };
    this.#streams.add(terminate);
    return {
      receive: (request) => stream.receive(request),
      resume: () => stream.resume?.(),
      onHalfClose: () => stream.onHalfClose?.(),
      onClose() {
        unregister();
        stream.onClose?.();
      },
    };
  }

  close(): void {
    this.#timer.cancel();
  }

  #check(): void {
    this.#leaderlessChecks =
      this.#backend.raft.leaderId === undefined ? this.#leaderlessChecks + 1 : 0;
    if (this.#leaderlessChecks < leaderlessChecksMax) return;
    for (const terminate of this.#streams) terminate();
    this.#streams.clear();
  }
}

/** Wraps `client` so that `unregister` is called when the server ends the stream. */
function withUnregister(
  client: StreamClient<object>,
  unregister: () => void,
): StreamClient<object> {
  return {
    send: (response) => client.send(response),
    end() {
      unregister();
      client.end();
    },
    fail(error) {
      unregister();
      client.fail(error);
    },
  };
}
