// Compares the time of `corral up`, and the Put throughput of that cluster, with another built clone.
// Unlike `npm run bench`, it includes what the harness adds to a member: relays, proxies and fault hooks.
//
//   node bench/against-build.js DIRECTORY [--rounds 9] [--seconds 3] [-- FLAGS OF UP]
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({
  options: { rounds: { type: 'string', default: '9' }, seconds: { type: 'string', default: '3' } },
  allowPositionals: true,
});
const [otherTree, ...upFlags] = positionals;
if (otherTree === undefined) throw new Error('name the directory of another built clone');
const home = mkdtempSync(join(tmpdir(), 'corral-against-'));
// NODE_EXTRA_CA_CERTS would add 40 ms to the start of every Node process.
const { NODE_EXTRA_CA_CERTS: _, ...environment } = process.env;
const sides = [join(import.meta.dirname, '..'), resolve(otherTree)].map((tree) => ({
  tree,
  upMs: /** @type {number[]} */ ([]),
  putsPerSecond: /** @type {number[]} */ ([]),
}));
const clientCount = 64;
/** A gRPC message with a PutRequest for the key "k" and the value "v". */
const putMessage = Buffer.from('00000000060a016b120176', 'hex');

try {
  for (let round = 0; round < Number(values.rounds); round += 1) {
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      const startedAt = performance.now();
      try {
        corral(side.tree, 'up', ...(upFlags.length > 0 ? upFlags : ['--runtime', 'process']));
        side.upMs.push(performance.now() - startedAt);
        const { nodes, leader } = JSON.parse(corral(side.tree, 'status', '-o', 'json'));
        const [url] = nodes.find(
          (/** @type {{ name: string }} */ { name }) => name === leader,
        ).clientUrls;
        await measurePuts(url, 1);
        side.putsPerSecond.push(await measurePuts(url, Number(values.seconds)));
      } finally {
        corral(side.tree, 'down');
      }
    }
  }
} finally {
  rmSync(home, { recursive: true, force: true });
}
for (const { tree, upMs, putsPerSecond } of sides)
  console.log(`${tree}: up ${summarize(upMs)} ms, ${summarize(putsPerSecond)} Puts/s`);

/** @param {string} tree @param {string[]} args */
function corral(tree, ...args) {
  const env = { ...environment, CORRAL_HOME: home };
  const file = join(tree, 'node_modules/.bin/corral');
  return execFileSync(file, args, { env, encoding: 'utf8', stdio: 'pipe' });
}

/** @param {string} url @param {number} seconds */
async function measurePuts(url, seconds) {
  const session = connect(url);
  const headers = {
    ':method': 'POST',
    ':path': '/etcdserverpb.KV/Put',
    'content-type': 'application/grpc',
  };
  const put = () =>
    new Promise((resolve, reject) => {
      const stream = session.request(headers).on('error', reject).end(putMessage).resume();
      let isOk = false;
      stream.on('trailers', (trailers) => (isOk = trailers['grpc-status'] === '0'));
      stream.on('close', () => resolve(isOk));
    });
  const deadline = performance.now() + seconds * 1000;
  let count = 0;
  const runClient = async () => {
    while (performance.now() < deadline) if (await put()) count += 1;
  };
  await Promise.all(Array.from({ length: clientCount }, runClient));
  session.close();
  return count / seconds;
}

/** Returns the median and the range. @param {readonly number[]} list */
function summarize(list) {
  const sorted = list.map(Math.round).sort((a, b) => a - b);
  return `${sorted[Math.floor(sorted.length / 2)]} (${sorted[0]} to ${sorted.at(-1)})`;
}
