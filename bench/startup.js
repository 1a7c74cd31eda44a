// Measures the startup time of `corral --help`, of a single member, and of a complete cluster.
//
//   node bench/startup.js [--runs 11] [--boots 5]
//
// If Debian's etcd-server is installed, it is measured alternately with Corral.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '11' }, boots: { type: 'string', default: '5' } },
});
/** @param {string} name */
const bin = (name) => join(import.meta.dirname, '../node_modules/.bin', name);
// NODE_EXTRA_CA_CERTS would add 40 ms to the start of every Node process.
const { NODE_EXTRA_CA_CERTS: _, ...environment } = process.env;
const dir = mkdtempSync(join(tmpdir(), 'corral-startup-'));
/** @param {readonly number[]} list */
const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)] ?? NaN;
/** @param {string} label @param {readonly number[]} list */
const printTimes = (label, list) =>
  console.log(
    `${label}: median ${median(list).toFixed(0)} ms, max ${Math.max(...list).toFixed(0)} ms of ${list.length}`,
  );

const helpMs = [];
const corralEtcd2Ms = [];
const corralEtcdMs = [];
const realEtcdMs = [];
const etcd = '/usr/bin/etcd';
const hasEtcd = spawnSync(etcd, ['--version']).status === 0;
try {
  for (let i = 0; i < Number(values.runs); i += 1) {
    helpMs.push(measureMs(() => execFileSync(bin('corral'), ['--help'], { env: environment })));
    corralEtcd2Ms.push(await timeUntilServing([bin('etcd2')], `a${i}`, '127.79.1.1'));
    corralEtcdMs.push(await timeUntilServing([bin('etcd'), '--enable-v2'], `c${i}`, '127.79.3.1'));
    if (hasEtcd)
      realEtcdMs.push(await timeUntilServing([etcd, '--enable-v2'], `b${i}`, '127.79.2.1'));
  }
  printTimes('corral --help', helpMs);
  printTimes('etcd2, start to a client served', corralEtcd2Ms);
  printTimes('etcd, start to a client served', corralEtcdMs);
  if (hasEtcd) printTimes('etcd 3.4, start to a client served', realEtcdMs);
  const clusterUpMs = [];
  const env = { ...environment, CORRAL_HOME: join(dir, 'home') };
  for (let i = 0; i < Number(values.boots); i += 1) {
    clusterUpMs.push(
      measureMs(() =>
        execFileSync(bin('corral'), ['up', '--runtime', 'process'], { env, stdio: 'ignore' }),
      ),
    );
    execFileSync(bin('corral'), ['down'], { env, stdio: 'ignore' });
  }
  printTimes('corral up, 3 central nodes and 2 workers, command to end', clusterUpMs);
} finally {
  rmSync(dir, { recursive: true, force: true });
}

/** @param {() => unknown} run */
function measureMs(run) {
  const startMs = performance.now();
  run();
  return performance.now() - startMs;
}

/**
 * Starts a new member, and returns the milliseconds until it responds to GET /v2/keys.
 *
 * @param {[string, ...string[]]} command @param {string} name @param {string} address
 */
async function timeUntilServing([program, ...args], name, address) {
  const clientUrl = `http://${address}:2379`;
  const peerUrl = `http://${address}:2380`;
  const startMs = performance.now();
  const child = spawn(
    program,
    [
      ...args,
      '--name',
      'm',
      '--data-dir',
      join(dir, name),
      '--listen-client-urls',
      clientUrl,
      '--advertise-client-urls',
      clientUrl,
      '--listen-peer-urls',
      peerUrl,
      '--initial-advertise-peer-urls',
      peerUrl,
      '--initial-cluster',
      `m=${peerUrl}`,
    ],
    { stdio: 'ignore', env: environment },
  );
  const exited = new Promise((resolve) => child.once('exit', resolve));
  while (!(await isResponding(`${clientUrl}/v2/keys/`))) {
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  const durationMs = performance.now() - startMs;
  child.kill('SIGKILL');
  await exited;
  return durationMs;
}

/** @param {string} url */
function isResponding(url) {
  return new Promise((resolve) => {
    const httpRequest = request(url, { agent: false }, (response) => {
      response.resume();
      response.on('end', () => resolve(response.statusCode === 200));
    });
    httpRequest.on('error', () => resolve(false));
    httpRequest.end();
  });
}
