// Delays calls until their auth token, issued by another member, has been replicated to this one.
import type { Caller } from './callers.js';
import type { Client, OpenStream } from './calls.js';
import { refusal } from './refusals.js';

/** `call` receives a copy of `bytes`, because the original is only valid during the request. */
export function callLater<Answer>(
  arrival: Promise<void>,
  call: (bytes: Uint8Array) => Answer | Promise<Answer>,
  bytes: Uint8Array,
  caller: Caller,
): Promise<Answer> {
  const kept = Buffer.from(bytes);
  let isGone = false;
  caller.onCancel = () => (isGone = true);
  return arrival.then(() => {
    if (isGone) throw refusal('requestCanceled');
    return call(kept);
  });
}

/** Requests that arrive in the meantime are queued until the stream is open. */
export function openLater(
  arrival: Promise<void>,
  open: () => OpenStream<object>,
  client: Client<object>,
): OpenStream<object> {
  let stream: OpenStream<object> | undefined;
  const waiting: ((stream: OpenStream<object>) => void)[] = [];
  let isClosed = false;
  const pass = (run: (stream: OpenStream<object>) => void): void => {
    if (stream === undefined) waiting.push(run);
    else run(stream);
  };
  arrival
    .then(() => {
      if (isClosed) return;
      stream = open();
      for (const run of waiting) run(stream);
    })
    .catch((error: unknown) => {
      client.fail(error);
      stream?.closed?.();
    });
  return {
    take: (request) => pass((one) => one.take(request)),
    goOn: () => stream?.goOn?.(),
    halfClosed: () => pass((one) => one.halfClosed?.()),
    closed() {
      isClosed = true;
      stream?.closed?.();
    },
  };
}
