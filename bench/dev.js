// Measures how long a change to the store's code takes to go live on one node and on all three
// members. It is timed from the start of `corral dev`, or with --watch from saving the file.
// Meanwhile a client that knows all endpoints keeps writing, and its failed writes are counted.
//
//   node bench/dev.js [--runs 5] [--runtime process|docker]
//
// The benchmark edits one line in a copy of the sources for each run.
import { spawn, execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { EtcdClient } from '@corral/etcd-client';
import { packageNames } from '@corral/kit';

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '5' },
    runtime: { type: 'string', default: 'process' },
  },
});
const repoRoot = join(import.meta.dirname, '..');
const corral = join(repoRoot, 'node_modules/.bin/corral');
const dir = mkdtempSync(join(tmpdir(), 'corral-dev-'));
const env = { ...process.env, CORRAL_HOME: join(dir, 'home') };
const tree = join(dir, 'tree');
const versionFile = join(tree, 'packages/kv-raft/src/config/version.ts');
const writes = { acknowledged: 0, failed: /** @type {string[]} */ ([]) };
let patch = 100;
let isStopped = false;

copyTree();
run('up', 'dev', '--central', '3', '--workers', '0', '--runtime', values.runtime);
/** @type {{ nodes: { name: string, clientUrls: [string] }[] }} */
const { nodes } = JSON.parse(run('status', '-o', 'json'));
const urls = Object.fromEntries(nodes.map(({ name, clientUrls: [url] }) => [name, url]));
const client = new EtcdClient({ endpoints: Object.values(urls) });
const writer = writeContinuously();
try {
  const oneNodeMs = await repeat(() => timeDevCommand(['n2']));
  const threeNodesMs = await repeat(() => timeDevCommand(Object.keys(urls)));
  const watchModeMs = await timeWatchMode(Object.keys(urls));
  printTimes('corral dev kv-raft n2, start to live', oneNodeMs);
  printTimes('corral dev kv-raft, start to live on three members', threeNodesMs);
  printTimes('corral dev kv-raft --watch, saved to live on three members', watchModeMs);
} finally {
  isStopped = true;
  await writer;
  client.close();
  run('down', 'dev');
  rmSync(dir, { recursive: true, force: true });
}
const failed = writes.failed.length;
console.log(`${writes.acknowledged} writes meanwhile, ${failed} failed`);
for (const message of writes.failed.slice(0, 5)) console.log(`  ${message}`);
if (failed > 0) process.exitCode = 9;

/** @param {string[]} args */
function run(...args) {
  return execFileSync(corral, args, {
    env,
    stdio: ['ignore', 'pipe', 'ignore'],
    encoding: 'utf8',
  });
}

function copyTree() {
  for (const name of packageNames(repoRoot)) {
    for (const entry of ['src', 'package.json']) {
      const path = join('packages', name, entry);
      cpSync(join(repoRoot, path), join(tree, path), { recursive: true });
    }
  }
  for (const file of ['package.json', 'tsconfig.base.json']) {
    cpSync(join(repoRoot, file), join(tree, file));
  }
  symlinkSync(join(repoRoot, 'node_modules'), join(tree, 'node_modules'));
}

/** Edits the source, and returns the version that nodes report once they run the new code. */
function bumpVersion() {
  const version = `3.6.${(patch += 1)}`;
  const text = readFileSync(versionFile, 'utf8');
  writeFileSync(
    versionFile,
    text.replace(/v3ServerVersion = '[^']+'/, `v3ServerVersion = '${version}'`),
  );
  return version;
}

/** @param {() => Promise<number>} measure */
async function repeat(measure) {
  const samples = [];
  for (let i = 0; i < Number(values.runs); i += 1) samples.push(await measure());
  return samples;
}

/**
 * Times one `corral dev` run for the given nodes.
 *
 * @param {readonly string[]} names
 */
async function timeDevCommand(names) {
  const version = bumpVersion();
  const startMs = performance.now();
  const args = ['dev', 'kv-raft', ...names, '--from', tree, '-q'];
  const child = spawn(corral, args, { env, stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = new Promise((resolve) => child.once('close', resolve));
  await waitForVersion(names, version);
  const ms = performance.now() - startMs;
  // The new code is live, so do not wait for `corral dev` to finish.
  child.kill('SIGINT');
  await exited;
  return ms;
}

/** @param {readonly string[]} names */
async function timeWatchMode(names) {
  const args = ['dev', 'kv-raft', '--watch', '--from', tree];
  const firstVersion = bumpVersion();
  const child = spawn(corral, args, { env, stdio: ['ignore', 'ignore', 'ignore'] });
  const exited = new Promise((resolve) => child.once('close', resolve));
  await waitForVersion(names, firstVersion);
  const samples = await repeat(async () => {
    // Wait for the previous rollout to finish. `corral dev` is still checking the last node when
    // that node first reports the new version.
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    const startMs = performance.now();
    await waitForVersion(names, bumpVersion());
    return performance.now() - startMs;
  });
  child.kill('SIGINT');
  await exited;
  return samples;
}

/** @param {readonly string[]} names @param {string} version */
async function waitForVersion(names, version) {
  for (const name of names) {
    for (;;) {
      const response = await fetch(`${urls[name]}/version`).catch(() => undefined);
      const body = response?.ok === true ? await response.json() : {};
      if (/** @type {{ etcdserver?: string }} */ (body).etcdserver === version) break;
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }
}

async function writeContinuously() {
  for (let i = 0; !isStopped; i += 1) {
    try {
      await client.keys.set(`/bench/${i % 1000}`, String(i));
      writes.acknowledged += 1;
    } catch (error) {
      writes.failed.push(/** @type {Error} */ (error).message);
    }
  }
}

/** @param {string} label @param {readonly number[]} list */
function printTimes(label, list) {
  const sorted = [...list].sort((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] ?? NaN;
  console.log(
    `${label}: median ${(median / 1000).toFixed(2)} s, max ${(Math.max(...list) / 1000).toFixed(2)} s of ${list.length}`,
  );
}
