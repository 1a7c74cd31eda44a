// Tests with a user who has no passwd entry, which is common in containers.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { homeDirectory, currentUserId } from '../../src/machine/identity.js';
import { reportNotTested } from '../../src/testing/index.js';

const unknownUid = 54_321;
const isRoot = process.getuid?.() === 0;
if (!isRoot) reportNotTested('running as an unknown user is not tested: it requires root');

it('returns the ID and home directory of the current user', () => {
  expect(currentUserId()).toBe(process.getuid?.() ?? 0);
  expect(homeDirectory()).toMatch(/^\//);
});

it.runIf(isRoot)('returns an ID and a home directory for a user without a passwd entry', () => {
  const modulePath = join(import.meta.dirname, '../../dist/machine/identity.js');
  const script = `import('${modulePath}').then((m) => console.log(m.currentUserId(), m.homeDirectory()))`;
  const options = {
    uid: unknownUid,
    gid: unknownUid,
    env: { TMPDIR: '/some' },
    encoding: 'utf8',
  } as const;

  const output = execFileSync(process.execPath, ['-e', script], options);

  expect(output).toBe(`${unknownUid} /some/home-${unknownUid}\n`);
});
