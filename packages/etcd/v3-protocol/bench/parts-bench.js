// Measures the CPU time, including garbage collection, to encode 50,000 key-value pairs of 2 KiB as
// protobuf and as JSON, in parts and in one go. Run after the build:
//   node packages/etcd/v3-protocol/bench/parts-bench.js
import assert from 'node:assert/strict';
import { rangeResponse, writeJsonInParts } from '@corral/v3-protocol';

const runs = 5;
const kvs = Array.from({ length: 50_000 }, (_, i) => ({
  key: `registry/pods/default/web-${i}`,
  createRevision: i + 2,
  modRevision: i + 3_000,
  version: 2,
  value: Buffer.alloc(2_048, `value ${i} `).toString('latin1'),
}));
const message = { kvs, count: kvs.length };

report('protobuf, measured only', measure);
report('protobuf in parts', () => {
  const { length, next } = measure();
  for (let offset = 0; offset < length;) offset += next().length;
});
report('protobuf in one go', () => rangeResponse.encode(message));
report('JSON in parts', () => {
  for (const text of writeJsonInParts(rangeResponse, message) ?? []) Buffer.from(text, 'latin1');
});

function measure() {
  const measuring =
    rangeResponse.encodeInParts(message) ?? assert.fail('the message cannot be encoded in parts');
  for (;;) {
    const { done, value } = measuring.next();
    if (done) return value;
  }
}

/** @param {string} label @param {() => unknown} run */
function report(label, run) {
  const millis = Array.from({ length: runs }, () => {
    const start = process.cpuUsage();
    run();
    const { user, system } = process.cpuUsage(start);
    return (user + system) / 1_000;
  }).sort((a, b) => a - b);
  console.log(`${label}: ${millis[(runs - 1) / 2]?.toFixed(0)} ms, best ${millis[0]?.toFixed(0)}`);
}
