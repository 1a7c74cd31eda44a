// Measures the latency of a v3 Put with and without the fault proxy, alternating between two
// connections. The client, proxy and store share one process, so scheduling on a busy host adds
// little noise. Run it after the build:
//   node packages/harness/fault-proxy/bench/put-bench.js
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { rpcs } from '@corral/v3-protocol';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { startEmbeddedStore } from '@corral/kv-raft';
import { FaultProxy } from '@corral/fault-proxy';

const putCount = 5_000;
const warmupCount = 1_000;

const dataDir = mkdtempSync(join(tmpdir(), 'witness-bench-'));
const store = await startEmbeddedStore({
  dataDir,
  clock: systemClock,
  prng: randomPrng(),
  logger: silentLogger,
  pid: process.pid,
  enableV3: true,
  onFatal: console.error,
});
const proxy = await FaultProxy.open({ members: [store.clientUrl], clock: systemClock });
// Use the same options as `corral try`.
proxy.begin({ clients: {} });
/** @type {{ name: string, put: () => Promise<void>, micros: number[] }[]} */
const variants = [
  { name: 'without', put: createPut(store.clientUrl), micros: [] },
  { name: 'with the proxy', put: createPut(proxy.urls[0] ?? ''), micros: [] },
];
try {
  for (let i = 0; i < warmupCount + putCount; i += 1) {
    for (const { put, micros } of variants) {
      const startedAt = process.hrtime.bigint();
      await put();
      if (i >= warmupCount) micros.push(Number(process.hrtime.bigint() - startedAt) / 1_000);
    }
  }
  for (const { name, micros } of variants) {
    micros.sort((a, b) => a - b);
    const [p10, median] = [micros[putCount / 10], micros[putCount / 2]].map((value) =>
      value?.toFixed(0),
    );
    console.log(`${name}: median ${median} µs per put, p10 ${p10} µs`);
  }
} finally {
  await proxy.close();
  await store.close();
  rmSync(dataDir, { recursive: true });
  process.exit();
}

/**
 * @param {string} url
 * @returns {() => Promise<void>}
 */
function createPut(url) {
  const { path, request, response } = rpcs.put;
  const options = { 'grpc.use_local_subchannel_pool': 1 };
  const client = new Client(new URL(url).host, credentials.createInsecure(), options);
  /** @param {typeof put} message */
  const encode = (message) => request.encode(message);
  /** @param {Buffer} bytes */
  const decode = (bytes) => response.decode(bytes);
  const put = { key: 'queue/1', value: 'x' };
  return () =>
    new Promise((resolve, reject) => {
      /** @param {Error | null} error */
      const onResponse = (error) => (error === null ? resolve() : reject(error));
      client.makeUnaryRequest(path, encode, decode, put, onResponse);
    });
}
