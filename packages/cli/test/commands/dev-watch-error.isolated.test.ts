// Tests that `corral dev --watch` does not continue once it may miss a change.
import { expect, it, vi } from 'vitest';
import { watchUntilInterrupted } from '../../src/commands/dev/watch.js';
import type { Context } from '../../src/context/context.js';

const close = vi.hoisted(() => vi.fn<() => void>());

vi.mock(import('@corral/cluster/dev'), async (importOriginal) => ({
  ...(await importOriginal()),
  watchTree(_tree, _onChange, onError) {
    onError(new Error('ENOSPC: System limit for number of file watchers reached'));
    return { ready: Promise.resolve(), close };
  },
}));

it('fails if the file system cannot be watched', async () => {
  const context = { signal: new AbortController().signal } as Context;
  const session = { deploy: () => expect.unreachable(), catchUp: () => expect.unreachable() };

  await expect(watchUntilInterrupted(session, '/tree', { quiet: true }, context)).rejects.toThrow(
    'cannot watch /tree: ENOSPC',
  );

  expect(close).toHaveBeenCalledOnce();
});
