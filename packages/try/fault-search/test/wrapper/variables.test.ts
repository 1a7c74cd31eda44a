import { expect, it } from 'vitest';
import { diffVariables } from '../../src/wrapper/variables.js';

it("updates the cluster's port and name, but no other number in a path", () => {
  const startEnv = { URL: 'http://localhost:4001', CA: '/try-aaaaaa/ca', DATA: '/tmp/work.1234/a' };
  const runEnv = { URL: 'http://localhost:4002', CA: '/try-bbbbbb/ca', DATA: '/tmp/work.5678/a' };
  const variables = diffVariables({}, startEnv, startEnv);

  const { words } = variables.applyDerived(
    { words: ['/tmp/work.1234/test', '--port=4001', '/try-aaaaaa/ca'] },
    runEnv,
  );

  expect(words).toEqual(['/tmp/work.1234/test', '--port=4002', '/try-bbbbbb/ca']);
});
