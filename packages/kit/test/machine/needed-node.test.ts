import { expect, it } from 'vitest';
import { checkNodeVersion } from '../../src/machine/needed-node.js';

it.each(['20.19.0', '20.20.2', '22.2.0', '22.12.0', '23.11.1', '100.0.0'])(
  'accepts Node %s',
  (version) => {
    expect(checkNodeVersion(version)).toBeUndefined();
  },
);

it.each(['22.1.0', '21.7.3', '20.18.3', '20.2.0', '18.20.8', '8.17.0'])(
  'rejects Node %s as too old',
  (version) => {
    expect(checkNodeVersion(version)).toBe(
      `Corral needs Node 20.19+, 22.12+ or 24+, and this is ${version} (${process.execPath}): install ` +
        'a newer version, or put its directory first on PATH',
    );
  },
);
