// Tests the exit code and message of the error that ends a command.
import { expect, it } from 'vitest';
import { Flags } from '../../../src/etcdctl3/cli/flags.js';

it('throws an error with exit code 1 for a flag value of the wrong type', () => {
  const flags = new Flags([
    { name: 'limit', kind: 'int', defaultValue: '0', usage: 'maximum number of keys' },
  ]);

  expect(() => flags.set('limit', 'many')).toThrow(
    expect.objectContaining({
      code: 'E_ETCDCTL3_EXIT',
      exitCode: 1,
      message: expect.stringContaining('"many" for "--limit"') as string,
    }) as Error,
  );
});
