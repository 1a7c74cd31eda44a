// Tests that a fixture builds the programs of a clone, unless the clone's vitest configuration has done so.
import { updateOutputs } from '@corral/images/programs';
import { beforeEach, expect, it, vi } from 'vitest';
import { findWorkingTreeDir } from '../../src/model/installation/store-code.js';

vi.mock('@corral/images/programs', () => ({ updateOutputs: vi.fn() }));
vi.mock('../../src/model/installation/store-code.js', () => ({ findWorkingTreeDir: vi.fn() }));

beforeEach(() => {
  vi.resetModules();
  vi.clearAllMocks();
});

it.each([
  { situation: 'another configuration', tree: '/clone', builtTree: '', count: 1 },
  { situation: "another clone's test run", tree: '/clone', builtTree: '/other', count: 1 },
  { situation: "the clone's configuration", tree: '/clone', builtTree: '/clone', count: 0 },
  { situation: 'an installed package', tree: undefined, builtTree: '', count: 0 },
])('builds $count times for two tests with $situation', async ({ tree, builtTree, count }) => {
  vi.mocked(findWorkingTreeDir).mockReturnValue(tree);
  vi.stubEnv('CORRAL_BUILT_TREE', builtTree);
  const { updatePrograms } = await import('../../src/testing/update-programs.js');

  await updatePrograms();
  await updatePrograms();

  expect(updateOutputs).toHaveBeenCalledTimes(count);
});
