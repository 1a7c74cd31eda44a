// Streams responses from one member, and ends the stream if the member stops responding.
import type { RpcName } from '@corral/etcd3';
import { ClientError } from '../errors.js';
import type { Etcd3Caller, RequestOf, ResponseOf } from './caller.js';

/** A member that is silent for this long is probed, and has the same time to respond to the probe. */
const silenceMs = 2_000;

/** Throws the same errors as `Etcd3Caller.stream`. */
export async function* listen<Name extends RpcName>(
  caller: Etcd3Caller,
  endpoint: string,
  name: Name,
  request: RequestOf<Name>,
  signal: AbortSignal,
): AsyncGenerator<ResponseOf<Name>, void, undefined> {
  const end = new AbortController();
  const both = anyOf(end.signal, signal);
  let hasSpoken = false;
  const guard = async (): Promise<void> => {
    while (!both.aborted) {
      await caller.clock.sleep(silenceMs, { signal: both });
      if (!hasSpoken && !(await caller.isAnswering(endpoint, silenceMs, both))) {
        end.abort(new ClientError('E_NO_ENDPOINT', `${endpoint} stopped responding`));
      }
      hasSpoken = false;
    }
  };
  guard().catch(() => undefined);
  try {
    for await (const response of caller.stream(endpoint, name, request, both)) {
      hasSpoken = true;
      yield response;
    }
  } finally {
    end.abort();
  }
}

export function anyOf(one: AbortSignal, other: AbortSignal | undefined): AbortSignal {
  return other === undefined ? one : AbortSignal.any([one, other]);
}
