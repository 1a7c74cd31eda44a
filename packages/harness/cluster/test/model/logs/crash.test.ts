// Tests finding the last exception in a program's log.
import { describe, expect, it } from 'vitest';
import { findCrash } from '../../../src/model/logs/crash.js';

const entry = (second: number, fields = {}): string =>
  JSON.stringify({ time: new Date(second * 1_000), level: 'error', msg: 'failed', ...fields });
const stack = 'Error: my bug\n    at put (/src/kv-calls.ts:58:13)';
const uncaught = [
  '/src/main.ts:3',
  "throw new Error('my bug');",
  '      ^',
  'Error: my bug',
  '    at main (/src/main.ts:3:7)',
  '    at async ModuleJob.run (node:internal/modules/esm/module_job:263:25)',
];

describe('findCrash', () => {
  it('finds a logged exception that other lines follow', () => {
    expect(findCrash([entry(1, { stack }), entry(2)])).toEqual([
      '00:00:01.000  ERROR failed',
      '    Error: my bug',
      '        at put (/src/kv-calls.ts:58:13)',
    ]);
  });

  it('finds the last uncaught exception of a program that keeps crashing', () => {
    const earlier = ['Error: earlier', '    at main (/src/main.ts:1:1)', 'Node.js v20.19.0'];

    expect(findCrash([entry(1), ...earlier, ...uncaught, 'Node.js v20.19.0'])).toEqual(uncaught);
  });

  it('ignores exceptions from before the given time', () => {
    expect(
      findCrash([entry(1, { stack }), ...uncaught, entry(2), entry(4)], 3_000),
    ).toBeUndefined();
  });

  it('finds nothing in a log without a stack', () => {
    expect(findCrash([entry(1), 'listening at 127.0.0.1:2379'])).toBeUndefined();
  });
});
