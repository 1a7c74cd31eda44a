import { existsSync, readFileSync, rmSync } from 'node:fs';
import { seededPrng, silentLogger, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { freePort, ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { stampCode, writeCode } from '../../../src/model/installation/code-files.js';
import { ClusterDiscovery } from '../../../src/nodes/process/discovery/discovery.js';
import { caCertPath } from '../../../src/nodes/process/environment/node-environment.js';
import { createTempDir } from '../../support/temp-dir.js';
import { testPlan } from '../../support/plan.js';

async function createDiscovery(clusterDir: string, clock: Clock): Promise<ClusterDiscovery> {
  return new ClusterDiscovery({
    plan: testPlan({}, { number: 0, discoveryPort: await freePort() }),
    clusterDir,
    pid: process.pid,
    clock,
    prng: seededPrng(1),
    logger: silentLogger,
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
  const { text } = stampCode(`let starts = 0;
export async function startDiscoveryService({ clock, onFatal }) {
  starts += 1;
  if (starts === 1) clock.setTimer(0, () => onFatal(new Error('crash')));
  if (starts === 2) throw new Error('still broken');
  return { url: 'http://start-' + starts, handle() {}, close: async () => {} };
}
`);

  async function startAndCrash() {
    const clock = new ManualClock();
    const discovery = await createDiscovery(createTempDir(), clock);
    const { sourceMapsEnabled } = process;
    onTestFinished(() => discovery.stop());
    // Loading development code enables source maps in this process.
    onTestFinished(() => process.setSourceMapsEnabled(sourceMapsEnabled));
    writeCode(discovery.devDir, 'discovery-service', text);
    await discovery.start();
    await clock.advance(1);
    return { clock, discovery };
  }

  it('is restarted until a start succeeds', async () => {
    const { clock, discovery } = await startAndCrash();

    await expect.poll(() => clock.advance(10_000).then(() => discovery.url)).toBe('http://start-3');
  });

  it('is not restarted after a stop', async () => {
    const { clock, discovery } = await startAndCrash();

    await discovery.stop();
    await clock.advance(60_000);

    expect(discovery.url).toBeUndefined();
    await expect(discovery.start()).rejects.toThrow('still broken');
  });
});
