import { expect, it } from 'vitest';
import { prependToSearchPath } from '../../src/index.js';

it('puts directories in front, including those with a space or a comma', () => {
  expect(prependToSearchPath(['/a b', '/c,d'], '/bin:/usr/bin')).toBe('/a b:/c,d:/bin:/usr/bin');
});

it('adds no empty entry, which would stand for the current directory', () => {
  expect(prependToSearchPath(['/a', ''], undefined)).toBe('/a');
});

it('rejects a directory with a colon, and names the part to rename', () => {
  expect(() => prependToSearchPath(['/a/b:c/bin'], '/bin')).toThrow(
    expect.objectContaining({
      code: 'E_FOLDER_UNFIT',
      remedies: [expect.stringContaining('rename /a/b:c,')],
    }),
  );
});
