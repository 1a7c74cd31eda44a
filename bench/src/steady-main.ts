// A process that writes and reads single keys at a low, fixed rate and records each request's
// latency. It runs separately, so that the benchmark's own work cannot delay it.
import { rpcs } from '@corral/etcd3';
import { Caller } from './caller.js';
import type { Waits } from './steady.js';

const everyMs = 50;
const retryMs = 10;
const value = 'v'.repeat(256);
const urls = process.argv.slice(2);

let waits: { -readonly [Kind in keyof Waits]: number[] } = { writes: [], reads: [] };
const open = new Set<Promise<void>>();

/** Retries until the request succeeds, because that is how long a real client would wait. */
async function ask(url: string, kind: keyof Waits, due: number): Promise<void> {
  const { [kind]: list } = waits;
  const key = `steady/${url}`;
  for (;;) {
    try {
      const caller = callerOf(url);
      if (kind === 'writes') await caller.call(rpcs.put, { key, value });
      else await caller.call(rpcs.range, { key });
      list.push(performance.now() - due);
      return;
    } catch {
      callers.delete(url);
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }
}

const callers = new Map<string, Caller>();

function callerOf(url: string): Caller {
  const caller = callers.get(url) ?? new Caller(url);
  callers.set(url, caller);
  return caller;
}

// Latency is measured from the time a request was due, and a slow request does not delay later
// ones. This avoids coordinated omission.
let due = performance.now();
setInterval(() => {
  for (; due <= performance.now(); due += everyMs) {
    for (const url of urls) {
      for (const kind of ['writes', 'reads'] as const) {
        const asked = ask(url, kind, due).finally(() => open.delete(asked));
        open.add(asked);
      }
    }
  }
}, 1);

// Each message from the parent ends a measurement window. The reply has the latencies of all
// requests that started in it.
process.on('message', () => {
  const over = waits;
  const asked = [...open];
  waits = { writes: [], reads: [] };
  void Promise.all(asked).then(() => process.send?.(over));
});
process.on('disconnect', () => process.exit());
