// The scans are mocked, because editing a source would affect the tests that run beside this one.
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

vi.mock(import('@corral/cluster'), async (importOriginal) => ({
  ...(await importOriginal()),
  isBuildCurrent: () => false,
  listOutdatedCode: () =>
    Promise.resolve([
      'kv-raft on n1 is older than its sources; to deploy them: corral dev kv-raft',
    ] as const),
}));

it('warns if a new cluster boots a build that is older than the sources', async () => {
  const home = createTempHome(onTestFinished);
  onTestFinished(async () => {
    await runInProcess(['down', '--all'], { home });
  });
  const args = ['up', '--runtime', 'process', '--central', '1', '--workers', '0'];

  const { code, stderr } = await runInProcess(args, { home });

  expect(code, stderr).toBe(0);
  expect(stderr).toContain('warning  kv-raft on n1 is older than its sources');
});
