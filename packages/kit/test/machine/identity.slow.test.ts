// Tests with a user who has no passwd entry, which is common in containers.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ownHome, ownUserId } from '../../src/machine/identity.js';
import { tellNotTested } from '../../src/testing/index.js';

const unknown = 54_321;
const isRoot = process.getuid?.() === 0;
if (!isRoot) tellNotTested('a process of an unknown user: only root can start one');

it('is who runs the process', () => {
  expect(ownUserId()).toBe(process.getuid?.() ?? 0);
  expect(ownHome()).toMatch(/^\//);
});

it.runIf(isRoot)('has an id and a home without an entry in the list of users', () => {
  const built = join(import.meta.dirname, '../../dist/machine/identity.js');
  const script = `import('${built}').then((own) => console.log(own.ownUserId(), own.ownHome()))`;
  const options = {
    uid: unknown,
    gid: unknown,
    env: { TMPDIR: '/some' },
    encoding: 'utf8',
  } as const;

  const said = execFileSync(process.execPath, ['-e', script], options);

  expect(said).toBe(`${unknown} /some/home-${unknown}\n`);
});
