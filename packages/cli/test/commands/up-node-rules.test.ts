import { expect, it } from 'vitest';
import { formatNodeRules } from '../../src/commands/up/node-rules.js';

it('lists disks in the summary of corral up', () => {
  const text = formatNodeRules({ disk: [{ target: 'worker', path: '/data', bytes: 2 ** 29 }] });

  expect(text).toBe('  disk   512MiB at /data on workers\n');
});
