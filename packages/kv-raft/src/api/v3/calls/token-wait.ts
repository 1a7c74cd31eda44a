// Delays calls until their auth token, issued by another member, has been replicated to this one.
import type { Caller } from './callers.js';
import type { StreamClient, StreamHandler } from './calls.js';
import { etcdError } from './errors.js';

/**
 * Runs `call` once the token has arrived. It gets a copy of `bytes`, because the original buffer
 * may be reused by then.
 */
export function callAfterToken<Response>(
  tokenArrival: Promise<void>,
  call: (bytes: Uint8Array) => Response | Promise<Response>,
  bytes: Uint8Array,
  caller: Caller,
): Promise<Response> {
  const bytesCopy = Buffer.from(bytes);
  let isCanceled = false;
  caller.onCancel = () => (isCanceled = true);
  return tokenArrival.then(() => {
    if (isCanceled) throw etcdError('requestCanceled');
    return call(bytesCopy);
  });
}

/** Opens a stream once the token has arrived, and queues the requests that come in before then. */
export function openAfterToken(
  tokenArrival: Promise<void>,
  open: () => StreamHandler<object>,
  client: StreamClient<object>,
): StreamHandler<object> {
  let stream: StreamHandler<object> | undefined;
  const queued: ((stream: StreamHandler<object>) => void)[] = [];
  let isClosed = false;
  const runOrQueue = (run: (stream: StreamHandler<object>) => void): void => {
    if (stream === undefined) queued.push(run);
    else run(stream);
  };
  tokenArrival
    .then(() => {
      if (isClosed) return;
      stream = open();
      for (const run of queued) run(stream);
    })
    .catch((error: unknown) => {
      client.fail(error);
      stream?.onClose?.();
    });
  return {
    receive: (request) => runOrQueue((opened) => opened.receive(request)),
    resume: () => stream?.resume?.(),
    onHalfClose: () => runOrQueue((opened) => opened.onHalfClose?.()),
    onClose() {
      isClosed = true;
      stream?.onClose?.();
    },
  };
}
