// Tests the search for the installation's package.json.
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findPackageDir } from '../../src/context/version.js';

it('reports an installation without a package.json as incomplete', ({ skip }) => {
  skip(existsSync('/package.json'), 'this machine has a /package.json');

  expect(() => findPackageDir('/nowhere/dist')).toThrow(
    expect.objectContaining({
      code: 'E_INSTALLATION',
      message: expect.stringContaining('no package.json in or above /nowhere/dist') as string,
    }),
  );
});
