// Tests which containers of a Compose project lose power together.
import { expect, it } from 'vitest';
import { addSharingNodes } from '../../../src/model/plan/compose-data.js';
import type { ComposeContainer } from '../../../src/model/plan/compose-plan.js';

/** The paths that each container mounts. The first part of a path is its volume. */
const mounts = {
  db: ['data'],
  backup: ['data', 'archive'],
  upload: ['archive'],
  'replica-1': ['project/server.conf'],
  'replica-2': ['project/server.conf'],
  app: ['project'],
  cache: [],
};
const nodes = Object.entries(mounts).map(([name, paths]) => ({
  name,
  compose: {
    sharedVolumes: Object.fromEntries(paths.map((path) => [`/${path}`, path.split('/')[0]])),
    sharedDiskPaths: Object.fromEntries(paths.map((path) => [`/${path}`, path])),
  } as ComposeContainer,
}));

it.each([
  ['db', [], 'db'],
  ['db', ['data'], 'db backup'],
  ['backup', ['data'], 'backup db'],
  ['db', ['data', 'archive'], 'db backup upload'],
  ['db', ['archive'], 'db'],
  ['replica-1', ['project'], 'replica-1'],
  ['app', ['project'], 'app replica-1 replica-2'],
  ['cache db', ['data'], 'cache db backup'],
])('a power loss of %s after writes to %j takes down %s', async (targets, written, expected) => {
  const names = await addSharingNodes(targets.split(' '), nodes, (_, paths) =>
    Promise.resolve(paths.filter((path) => (written as readonly string[]).includes(path))),
  );

  expect(names.join(' ')).toBe(expected);
});
