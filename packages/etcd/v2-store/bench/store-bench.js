// Speed and memory of the built store. Run after the build:
//   node --expose-gc packages/etcd/v2-store/bench/store-bench.js [keys]
// Prints time per operation, heap per key, and the time to write each chunk of a snapshot.
import { Store } from '@corral/v2-store';

const keys = Number(process.argv[2] ?? 500_000);
const permanent = { dir: false, expiration: undefined, refresh: false };

/** @param {number} number */
function makeValue(number) {
  return Buffer.from(`value-${number}-`.padEnd(100, 'x')).toString('latin1');
}

/**
 * Returns a flat string that shares no memory with others, like a path decoded from the log.
 *
 * @param {number} number
 */
function makePath(number) {
  return Buffer.from(
    `/1/bench/d${number % 500}/key-${String(number).padStart(16, '0')}`,
  ).toString();
}

/** @param {string} name @param {number} count @param {(n: number) => void} body */
function time(name, count, body) {
  const start = process.hrtime.bigint();
  for (let number = 0; number < count; number += 1) body(number);
  const nsPerCall = Number(process.hrtime.bigint() - start) / count;
  console.log(`${name.padEnd(44)} ${nsPerCall.toFixed(0).padStart(8)} ns each`);
}

function heapUsed() {
  globalThis.gc?.();
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}

const store = new Store({ namespaces: ['/0', '/1'] });
const before = heapUsed();
time('set of a new key', keys, (n) => {
  store.apply({ kind: 'set', path: makePath(n), value: makeValue(n), ...permanent });
});
const bytesPerKey = (heapUsed() - before) / keys;
console.log(
  `${'heap per key (33-byte path, 100-byte value)'.padEnd(44)} ${bytesPerKey.toFixed(0).padStart(8)} bytes`,
);

const paths = Array.from({ length: 10_000 }, (_, n) => makePath((n * 7919) % keys));
const value = makeValue(1);
time('set of an existing key', 1_000_000, (n) => {
  store.apply({ kind: 'set', path: paths[n % 10_000] ?? '', value, ...permanent });
});
time('get of a key', 1_000_000, (n) => {
  store.get(paths[n % 10_000] ?? '', { recursive: false, sorted: false });
});
const expiring = { ...permanent, expiration: 1e12 };
time('set of an existing key with a TTL', 300_000, (n) => {
  store.apply({
    kind: 'set',
    path: paths[n % 10_000] ?? '',
    value,
    ...expiring,
    expiration: 1e12 + n,
  });
});

const watchers = [];
for (let n = 0; n < 5_000; n += 1) {
  const options = { path: `/1/watched/${n}`, recursive: true, stream: true, sinceIndex: 0 };
  const result = store.watch(options, () => {});
  if ('watcher' in result) watchers.push(result.watcher);
}
time('the same set with 5,000 watchers elsewhere', 300_000, (n) => {
  store.apply({ kind: 'set', path: paths[n % 10_000] ?? '', value, ...permanent });
});
for (const watcher of watchers) watcher.close();

const snapshot = store.beginSnapshot();
const chunks = [];
const chunkTimesMs = [];
const started = process.hrtime.bigint();
for (;;) {
  const start = process.hrtime.bigint();
  const chunk = snapshot.next(64 * 1024);
  chunkTimesMs.push(Number(process.hrtime.bigint() - start) / 1e6);
  if (chunk === undefined) break;
  chunks.push(chunk);
}
const total = Number(process.hrtime.bigint() - started) / 1e6;
chunkTimesMs.sort((a, b) => a - b);
const bytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
console.log(
  `snapshot: ${total.toFixed(0)} ms, ${chunks.length} chunks of 64 KiB, ` +
    `${(bytes / 1e6).toFixed(1)} MB; chunk median ${chunkTimesMs[chunkTimesMs.length >> 1]?.toFixed(2)} ms, ` +
    `p99 ${chunkTimesMs[Math.floor(chunkTimesMs.length * 0.99)]?.toFixed(2)} ms, ` +
    `longest ${chunkTimesMs.at(-1)?.toFixed(2)} ms`,
);
const hashStart = process.hrtime.bigint();
const hash = store.hash();
console.log(`hash: ${(Number(process.hrtime.bigint() - hashStart) / 1e6).toFixed(0)} ms`);
const copy = new Store({ namespaces: ['/0', '/1'] });
const beforeCopy = heapUsed();
const restoreStart = process.hrtime.bigint();
copy.restore(chunks);
console.log(`restore: ${(Number(process.hrtime.bigint() - restoreStart) / 1e6).toFixed(0)} ms`);
console.log(`heap per restored key: ${((heapUsed() - beforeCopy) / keys).toFixed(0)} bytes`);
if (copy.hash() !== hash) throw new Error('the restored store differs');
