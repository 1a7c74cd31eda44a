import { expect, it } from 'vitest';
import { checkNodeVersion } from '../../src/machine/needed-node.js';

it.each(['26.0.0', '26.15.1', '27.0.0', '100.0.0'])('accepts Node %s', (version) => {
  expect(checkNodeVersion(version)).toBeUndefined();
});

it.each(['25.9.0', '24.24.0', '20.20.2', '8.17.0'])('rejects Node %s as too old', (version) => {
  expect(checkNodeVersion(version)).toBe(
    `Corral needs Node 26 or later, and this is ${version} (${process.execPath}): install ` +
      'a newer version, or put its directory first on PATH',
  );
});
