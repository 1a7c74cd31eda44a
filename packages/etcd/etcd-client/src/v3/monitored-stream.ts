// Streams responses from one member, and ends the stream if the member stops responding.
import type { RpcName } from '@corral/v3-protocol';
import { ClientError } from '../errors.js';
import type { Etcd3Caller, RequestOf, ResponseOf } from './caller.js';

/** How long a stream may be silent before the member is probed. This is also the timeout of the probe. */
const silenceTimeoutMs = 2_000;

/**
 * Opens a stream on one endpoint and yields its messages. Probes the member when the stream is
 * silent, and throws E_NO_ENDPOINT if the member does not respond.
 */
export async function* monitoredStream<Name extends RpcName>(
  caller: Etcd3Caller,
  endpoint: string,
  name: Name,
  request: RequestOf<Name>,
  signal: AbortSignal,
): AsyncGenerator<ResponseOf<Name>, void, undefined> {
  const controller = new AbortController();
  const streamSignal = combineSignals(controller.signal, signal);
  let hasReceived = false;
  const probeWhenSilent = async (): Promise<void> => {
    while (!streamSignal.aborted) {
      await caller.clock.sleep(silenceTimeoutMs, { signal: streamSignal });
      if (!hasReceived && !(await caller.isAnswering(endpoint, silenceTimeoutMs, streamSignal))) {
        controller.abort(new ClientError('E_NO_ENDPOINT', `${endpoint} stopped responding`));
      }
      hasReceived = false;
    }
  };
  probeWhenSilent().catch(() => undefined);
  try {
    for await (const response of caller.stream(endpoint, name, request, streamSignal)) {
      hasReceived = true;
      yield response;
    }
  } finally {
    controller.abort();
  }
}

export function combineSignals(first: AbortSignal, second: AbortSignal | undefined): AbortSignal {
  return second === undefined ? first : AbortSignal.any([first, second]);
}
