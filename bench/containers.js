// Compares the boot time of a Docker cluster with that of the same number of bare systemd
// containers from the same image. Most of the time is Docker's own and varies by host, so both are
// measured in the same run.
//
//   node bench/containers.js [--runs 3]
//
// Requires a Docker daemon and the node image (corral image build node).
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const { values } = parseArgs({ options: { runs: { type: 'string', default: '3' } } });
const corral = join(import.meta.dirname, '../node_modules/.bin/corral');
const dir = mkdtempSync(join(tmpdir(), 'corral-containers-'));
const env = { ...process.env, CORRAL_HOME: join(dir, 'home') };
/** @param {readonly number[]} list */
const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)] ?? NaN;
/** @param {string[]} args */
const docker = (...args) => execFileSync('docker', args, { stdio: ['ignore', 'pipe', 'inherit'] });
const waitForSystemd =
  'until [ -S /run/systemd/private ]; do sleep 0.01; done; systemctl is-system-running --wait';
const nodes = [1, 2, 3, 4, 5];
/** @param {number} i */
const name = (i) => `corral-bench-${process.pid}-${i}`;

const bareMs = [];
const clusterMs = [];
try {
  for (let run = 0; run < Number(values.runs); run += 1) {
    bareMs.push(timeBareContainers());
    clusterMs.push(measureMs(() => execFileSync(corral, ['up', '--runtime', 'docker'], { env })));
    execFileSync(corral, ['down'], { env });
  }
} finally {
  rmSync(dir, { recursive: true, force: true });
}
printTimes('five bare systemd containers, started at once, all running', bareMs);
printTimes('corral up --runtime docker, 3 central nodes and 2 workers', clusterMs);
console.log(`ratio: ${(median(clusterMs) / median(bareMs)).toFixed(1)}`);

/** Times only the start of the containers. They are created before the measurement and removed after it. */
function timeBareContainers() {
  for (const i of nodes) {
    docker(
      'create',
      '--name',
      name(i),
      '--cap-add',
      'SYS_ADMIN',
      '--cap-add',
      'NET_ADMIN',
      '--security-opt',
      'seccomp=unconfined',
      '--security-opt',
      'apparmor=unconfined',
      '--cgroupns',
      'private',
      '--tmpfs',
      '/run',
      '--tmpfs',
      '/run/lock',
      '--tmpfs',
      '/tmp',
      '--env',
      'container=docker',
      '--label',
      'io.corral.bench=1',
      'corral/node:latest',
    );
  }
  const startMs = performance.now();
  try {
    const commands = nodes.map(
      (i) => `docker start ${name(i)} && docker exec ${name(i)} sh -c '${waitForSystemd}'`,
    );
    execFileSync('sh', ['-c', `${commands.map((command) => `(${command}) &`).join('\n')}\nwait`]);
    return performance.now() - startMs;
  } finally {
    docker('rm', '--force', '--volumes', ...nodes.map(name));
  }
}

/** @param {() => unknown} run */
function measureMs(run) {
  const startMs = performance.now();
  run();
  return performance.now() - startMs;
}

/** @param {string} label @param {readonly number[]} list */
function printTimes(label, list) {
  const samples = list.map((ms) => (ms / 1000).toFixed(1)).join(' ');
  console.log(`${label}: median ${(median(list) / 1000).toFixed(1)} s of ${samples}`);
}
