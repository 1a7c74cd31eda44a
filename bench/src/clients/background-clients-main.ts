// A process that writes and reads single keys at a low, fixed rate and records each request's
// latency. It runs separately, so that the benchmark's own work cannot delay it.
import { rpcs } from '@corral/v3-protocol';
import { GrpcClient } from './grpc-client.js';
import type { Latencies } from './background-clients.js';

const intervalMs = 50;
const retryMs = 10;
const value = 'v'.repeat(256);
const urls = process.argv.slice(2);

let latencies: { -readonly [Kind in keyof Latencies]: number[] } = { writes: [], reads: [] };
const inFlight = new Set<Promise<void>>();

/** The recorded latency includes all retries, as a real client would experience it. */
async function sendWithRetry(url: string, kind: keyof Latencies, dueAt: number): Promise<void> {
  const { [kind]: samples } = latencies;
  const key = `steady/${url}`;
  for (;;) {
    try {
      const client = getClient(url);
      if (kind === 'writes') await client.call(rpcs.put, { key, value });
      else await client.call(rpcs.range, { key });
      samples.push(performance.now() - dueAt);
      return;
    } catch {
      clients.delete(url);
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }
}

const clients = new Map<string, GrpcClient>();

function getClient(url: string): GrpcClient {
  const client = clients.get(url) ?? new GrpcClient(url);
  clients.set(url, client);
  return client;
}

// Send requests on a fixed schedule, without waiting for earlier ones, and measure latency from the
// scheduled time. This avoids coordinated omission.
let dueAt = performance.now();
setInterval(() => {
  for (; dueAt <= performance.now(); dueAt += intervalMs) {
    for (const url of urls) {
      for (const kind of ['writes', 'reads'] as const) {
        const request = sendWithRetry(url, kind, dueAt).finally(() => inFlight.delete(request));
        inFlight.add(request);
      }
    }
  }
}, 1);

// Each message from the parent ends a measurement window. The reply has the latencies of all
// requests that started in it.
process.on('message', () => {
  const finished = latencies;
  const pending = [...inFlight];
  latencies = { writes: [], reads: [] };
  void Promise.all(pending).then(() => process.send?.(finished));
});
process.on('disconnect', () => process.exit());
