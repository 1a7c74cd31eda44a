// Builds the node image in one process at a time. Test workers often need the image at the same moment,
// and each of them would otherwise spend minutes on installing Debian.
import { homedir } from 'node:os';
import { join } from 'node:path';
import { buildImages } from '@corral/images';
import type { BuildOptions, Engine } from '@corral/images';
import { poll, systemClock } from '@corral/kit';
import { createProcessLock } from '../../../model/state/process-lock.js';

const lockTimeoutMs = 3_600_000;

/** Builds nothing if the image exists once this process has the lock. Throws like `buildImages`. */
export async function buildNodeImage(
  engine: Engine,
  options: Omit<BuildOptions, 'targets'>,
): Promise<void> {
  const { onStep, signal } = options;
  const lock = createProcessLock(
    join(homedir(), `node-image-${encodeURIComponent(engine.address)}`),
  );
  try {
    if (!(await lock.tryAcquire())) {
      const step = { kind: 'step', name: 'image lock' } as const;
      const startedAt = systemClock.now();
      onStep?.({ ...step, state: 'started' });
      await poll(async () => (await lock.tryAcquire()) || undefined, {
        clock: systemClock,
        what: "another process's build of the node image",
        timeoutMs: lockTimeoutMs,
        signal,
      });
      const ms = Math.round(systemClock.now() - startedAt);
      onStep?.({ ...step, state: 'done', ms, text: "waited for another process's build" });
    }
    await buildImages(engine, { ...options, targets: ['node'] });
  } finally {
    await lock.release();
  }
}
