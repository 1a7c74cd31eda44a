// Tests how the library reports what a fault missed.
import type { FaultSpec } from '@corral/check';
import type { FaultReach } from '@corral/check/faults';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FaultShorthands } from '../../src/client/fault-shorthands.js';
import type { FaultOptions } from '../../src/client/fault-shorthands.js';

const reach: FaultReach = {
  reached: [],
  missed: [{ node: 'n1', cause: 'old-node', units: [], message: 'missed', remedy: 'upgrade' }],
};

class FakeCluster extends FaultShorthands {
  readonly specs: FaultSpec[] = [];
  status = () => Promise.reject(new Error('unexpected call'));
  linkEnd = (target: string) => Promise.resolve(target);

  inject(spec: FaultSpec, options: FaultOptions = {}): Promise<undefined> {
    this.specs.push(spec);
    this.reportReach(reach, options);
    return Promise.resolve(undefined);
  }
}

it('prints each miss once, unless `onReach` takes it', async () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  const cluster = new FakeCluster();

  await cluster.refuse('n1', 'n2', { onReach: () => undefined });
  expect(write).not.toHaveBeenCalled();

  await cluster.resetConnections('n1', 'n2');
  await cluster.resetConnections('n1', 'n2');
  expect(write.mock.calls).toEqual([['corral: warning: missed; fix: upgrade\n']]);
});

it('passes `published` on, and returns the reach of a reset', async () => {
  const cluster = new FakeCluster();

  const result = await cluster.resetConnections('client', 'n1', {
    published: true,
    onReach: () => undefined,
  });

  expect(cluster.specs).toMatchObject([{ published: true }]);
  expect(result).toEqual({ reach });
});
