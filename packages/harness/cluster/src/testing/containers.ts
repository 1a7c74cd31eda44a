// Decides whether Corral's own tests can boot containers, and builds the node image for those that are
// selected. The build runs in a hook, so that it has its own timeout. It also precedes any `corral up` of the
// test, which would otherwise build the image and move the user's tag `latest`.
import { homedir } from 'node:os';
import { join } from 'node:path';
import { findNodeImage } from '@corral/images';
import { poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, beforeEach } from 'vitest';
import type { RuntimeKind } from '../model/plan/cluster-plan.js';
import { createProcessLock } from '../model/state/process-lock.js';
import { findEngineForNodes } from '../nodes/docker/engine/usable-engine.js';
import { buildNodeImage } from '../nodes/docker/images/node-image.js';
import { announceImageBuild } from './image-build-notice.js';

const buildTimeoutMs = 1_800_000;

/** Returns undefined if this host can run container nodes. A missing image is no reason to skip. */
export async function findContainerSkipReason(): Promise<string | undefined> {
  const { obstacle } = await findEngineForNodes(process.env);
  return obstacle && `containers are not tested here: ${obstacle}`;
}

/** Whether this host can run container nodes. If not, the summary of the run says why. */
export async function hasDocker(): Promise<boolean> {
  const reason = await findContainerSkipReason();
  if (reason !== undefined) reportNotTested(reason);
  return reason === undefined;
}

/** Builds the node image before the current suite or file, unless its nodes are processes. */
export function useNodeImage(runtime: RuntimeKind = 'docker'): void {
  if (runtime === 'docker') beforeAll(provideNodeImage, buildTimeoutMs);
}

/**
 * Like `useNodeImage`, for one test of a suite whose other tests need no image. Returns `title`. In the title
 * of a test for each runtime, `%s` stands for the runtime.
 */
export function withNodeImage(title: string, runtime: RuntimeKind = 'docker'): string {
  if (runtime === 'docker') {
    beforeEach(async ({ task }) => {
      if (task.name === title.replace('%s', runtime)) await provideNodeImage();
    }, buildTimeoutMs);
  }
  return title;
}

/**
 * Runs the current suite only while no other suite on this host has the lock. A suite needs it if it builds and removes
 * an image such as corral/etcd2, whose tag is the same for all suites. Call it before the suite's other hooks.
 */
export function useImageLock(): void {
  const lock = createProcessLock(join(homedir(), 'test-images'));
  beforeAll(async () => {
    await poll(async () => (await lock.tryAcquire()) || undefined, {
      clock: systemClock,
      what: 'another suite to remove its images',
      timeoutMs: buildTimeoutMs,
    });
  }, buildTimeoutMs);
  afterAll(() => lock.release());
}

async function provideNodeImage(): Promise<void> {
  const environment = process.env;
  // Without Docker there is nothing to build, and the test skips itself.
  const { engine } = await findEngineForNodes(environment);
  if (engine === undefined || (await findNodeImage(engine)) !== undefined) return;
  await buildNodeImage(engine, { environment, setsLatest: false, onStep: announceImageBuild });
}
