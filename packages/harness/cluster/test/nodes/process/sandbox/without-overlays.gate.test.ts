// Runs the sandbox contract tests without overlay file systems, where /usr consists of individual
// bind mounts.
import { describe, expect, it } from 'vitest';
import { oneshot, startNode } from '../../../support/process-node.js';
import type { StartNode } from '../../../support/process-node.js';
import { describeUnitLifecycle } from './unit-lifecycle.contract.js';
import { describeIsolation } from './isolation.contract.js';

const startWithoutOverlays: StartNode = (units, extraConfig, options) =>
  startNode(units, extraConfig, { ...options, overlays: false });

describe('without overlay file systems', () => {
  it('mounts /usr without an overlay', async () => {
    const { log } = await startWithoutOverlays({ a: oneshot('/bin/cat /proc/self/mountinfo') });

    expect(log('a')).toMatch(/ \/usr /);
    expect(log('a')).not.toMatch(/ \/usr .* - overlay overlay /);
  });

  describeIsolation('the current user', startWithoutOverlays);
  // Find etcdctl through PATH. A bind mount needs an existing target, so /usr/bin/etcdctl is
  // missing in the node if the host has none.
  describeUnitLifecycle('the current user', startWithoutOverlays, 'etcdctl');
});
