// Compares the boot time of a Docker cluster with its floor: the time that Docker needs to create a
// network and start as many containers on it that do nothing. The floor varies by host, so both are
// measured in turns.
//
//   node bench/containers.js [--runs 3]
//
// Requires a Docker daemon and the node image (corral image build node).
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';

const { values } = parseArgs({ options: { runs: { type: 'string', default: '3' } } });
const corral = join(import.meta.dirname, '../node_modules/.bin/corral');
const dir = mkdtempSync(join(tmpdir(), 'corral-containers-'));
const env = { ...process.env, CORRAL_HOME: join(dir, 'home') };
/** @param {readonly number[]} list */
const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)] ?? NaN;
/** @param {string} program @param {string[]} args */
const run = (program, ...args) => promisify(execFile)(program, args, { env });
const network = `corral-bench-${process.pid}`;
/** A cluster has five nodes and the discovery service. */
const containers = [1, 2, 3, 4, 5, 6].map((i) => `${network}-${i}`);

const floorMs = [];
const clusterMs = [];
try {
  for (let round = 0; round < Number(values.runs); round += 1) {
    floorMs.push(await timeEmptyContainers());
    clusterMs.push(await measureMs(() => run(corral, 'up', '--runtime', 'docker')));
    await run(corral, 'down');
  }
} finally {
  rmSync(dir, { recursive: true, force: true });
}
printTimes('six empty containers on a new network, started at once', floorMs);
printTimes('corral up --runtime docker, 3 central nodes and 2 workers', clusterMs);
console.log(`ratio: ${(median(clusterMs) / median(floorMs)).toFixed(1)}`);

/** The removal is not timed. */
async function timeEmptyContainers() {
  const flags = ['--detach', '--pull=never', `--network=${network}`, '--entrypoint=sleep'];
  /** @param {string} name */
  const start = (name) =>
    run('docker', 'run', `--name=${name}`, ...flags, 'corral/node:latest', 'infinity');
  try {
    return await measureMs(async () => {
      await run('docker', 'network', 'create', network);
      await Promise.all(containers.map(start));
    });
  } finally {
    await run('docker', 'rm', '--force', ...containers);
    await run('docker', 'network', 'rm', network);
  }
}

/** @param {() => Promise<unknown>} work */
async function measureMs(work) {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** @param {string} label @param {readonly number[]} list */
function printTimes(label, list) {
  const samples = list.map((ms) => (ms / 1000).toFixed(1)).join(' ');
  console.log(`${label}: median ${(median(list) / 1000).toFixed(1)} s of ${samples}`);
}
