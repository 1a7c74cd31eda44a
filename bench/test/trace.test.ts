// Tests the formatting of the call chains that `--trace` prints.
import { expect, it } from 'vitest';
import { formatTrace } from '../src/probes/trace.js';

const commonSteps = [
  { name: '', file: 'host.ts', line: 1 },
  { name: 'Host.turn', file: 'host.ts', line: 2 },
  { name: 'Host.handle', file: 'host.ts', line: 3 },
];
const saveChain = [
  ...commonSteps,
  { name: 'Log.save', file: 'log.ts', line: 7 },
  { name: 'fs.write', file: undefined },
];
const sendChain = [...commonSteps, { name: 'Link.send', file: 'link.ts' }];

it('prints one line per file and omits repeated calls', () => {
  const text = formatTrace([
    { member: 'leader', steps: saveChain },
    { member: 'leader', steps: sendChain },
    { member: 'follower', steps: saveChain },
  ]);

  expect(text.replace(/(?<=\S) {2,}/g, ' in ').split('\n')).toEqual([
    'at the leader:',
    ' Host.turn > handle in packages/host.ts:3',
    '  Log.save in packages/log.ts:7',
    '   fs.write',
    '  Link.send in packages/link.ts',
    'at the follower:',
    ' fs.write, as above',
    '',
  ]);
});
