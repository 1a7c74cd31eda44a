import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { jsonLogger, seededPrng, silentLogger, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { freePort, ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { addHashAndSourceMap, writeCode } from '../../../src/model/installation/code-files.js';
import { ClusterDiscovery } from '../../../src/nodes/process/discovery/discovery.js';
import { caCertPath } from '../../../src/nodes/process/environment/node-environment.js';
import { createTempDir } from '../../support/temp-dir.js';
import { testPlan } from '../../support/plan.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';

async function createDiscovery(
  clusterDir: string,
  clock: Clock,
  logger = silentLogger,
): Promise<ClusterDiscovery> {
  return new ClusterDiscovery({
    plan: testPlan({}, { number: 0, discoveryPort: await freePort() }),
    clusterDir,
    state: new ClusterState(clusterDir, 'unused'),
    programs: {},
    nodeBinary: process.execPath,
    pid: process.pid,
    clock,
    prng: seededPrng(1),
    logger,
  });
}

it('keeps the discovery service stopped and writes no files if it is stopped while starting', async () => {
  const clusterDir = createTempDir();
  const discovery = await createDiscovery(clusterDir, systemClock);

  const started = discovery.start();
  await discovery.stop();
  rmSync(clusterDir, { recursive: true });
  await started.catch(() => undefined);

  expect(discovery.url).toBeUndefined();
  expect(existsSync(clusterDir)).toBe(false);
});

it('keeps the CA that the nodes trust when it is stopped and started again', async () => {
  const clusterDir = createTempDir();
  const discovery = await createDiscovery(clusterDir, systemClock);
  onTestFinished(() => discovery.stop());
  await discovery.prepare();
  const caCert = readFileSync(caCertPath(clusterDir), 'utf8');

  await discovery.stop();
  await discovery.prepare();

  expect(readFileSync(caCertPath(clusterDir), 'utf8')).toBe(caCert);
});

describe('a discovery service that has crashed', () => {
  /** Crashes at once after its first start, fails to start the second time, and then works. */
  const { text } = addHashAndSourceMap(`import fs from 'node:fs';
const file = new URL('starts', import.meta.url);
fs.appendFileSync(file, 'x');
const starts = fs.statSync(file).size;
if (starts === 2) process.exit(2);
fs.writeSync(3, 'ready');
if (starts === 3) setInterval(() => {}, 1000);
`);

  async function startAndCrash() {
    const clock = new ManualClock();
    const failures: string[] = [];
    const logger = jsonLogger({ clock, write: (line) => void failures.push(line) });
    const discovery = await createDiscovery(createTempDir(), clock, logger);
    onTestFinished(() => discovery.stop());
    writeCode(discovery.devDir, 'discovery-service', text);
    await discovery.start();
    await expect.poll(() => failures.length, { timeout: 30_000 }).toBe(1);
    return { clock, discovery };
  }

  it('is restarted until a start succeeds', async () => {
    const { clock, discovery } = await startAndCrash();
    const countStarts = () => readFileSync(join(discovery.devDir, 'starts')).length;

    await expect.poll(() => clock.advance(200).then(countStarts), { timeout: 30_000 }).toBe(3);
  });

  it('is not restarted after a stop', async () => {
    const { clock, discovery } = await startAndCrash();

    await discovery.stop();
    await clock.advance(60_000);

    expect(discovery.url).toBeUndefined();
    await expect(discovery.start()).rejects.toThrow('it exited with 2');
  });
});
