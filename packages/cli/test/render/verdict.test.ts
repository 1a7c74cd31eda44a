// Tests that the headline of a check agrees with its exit code.
import type { CheckResult } from '@corral/cluster/check';
import { expect, it } from 'vitest';
import { createColors } from '../../src/context/context.js';
import type { Context } from '../../src/context/context.js';
import { verdictExitCode, renderVerdict } from '../../src/render/verdict.js';
import { nonInteractiveTerminal } from '../run-cli.js';

const passedResult: CheckResult = {
  verdict: 'passed',
  linearizable: { kind: 'linearizable', operations: 5, keys: 1, open: 0, steps: 5 },
  lost: [],
  acknowledged: 5,
  unread: 0,
  unknown: 0,
  notTaken: 0,
  gap: undefined,
};
const context = { terminal: nonInteractiveTerminal } as Context;

it.each([
  ['E_FAILED', 1, 'UNDECIDED', 'unknown'],
  ['E_TIMEOUT', 6, 'FAIL', 'no'],
])(
  'reports a check whose recovery failed with %s as exit code %i and the verdict %s',
  (troubleId, exitCode, label, converged) => {
    const metadata = { trouble: 'b is unreachable', troubleId };
    const text = renderVerdict(passedResult, metadata, 'page', context, '.', true);

    expect(verdictExitCode(passedResult, metadata)).toBe(exitCode);
    expect(text.split('\n')[0]).toBe(`${label}  b is unreachable`);
    expect(text).toMatch(new RegExp(`\\n members converged +${converged}\\n`));
  },
);

it.each([
  ['PASS', 'green', {}],
  ['FAIL', 'red', { violation: 'n1 crashed' }],
] as const)('prints %s in %s', (label, color, metadata) => {
  const colour = { stdout: true, stderr: false };
  const colorContext = { terminal: { ...nonInteractiveTerminal, colour } } as Context;
  const coloredLabel = createColors(colorContext, 'stdout')[color](label);

  expect(renderVerdict(passedResult, metadata, 'page', colorContext)).toContain(coloredLabel);
});

it('shows that the build of a check had uncommitted changes', () => {
  const metadata = { corral: '0.3.0', commit: '0123456789ab-dirty' };

  expect(renderVerdict(passedResult, metadata, 'page', context)).toContain(
    'corral 0.3.0, commit 0123456789ab-dirty\n',
  );
});

it('names the round of a failure in the headline', () => {
  const metadata = { violation: 'n1 crashed', failedRound: 'round 2: kill n2 for 1 s' };

  expect(renderVerdict(passedResult, metadata, 'page', context).split('\n')[0]).toBe(
    'FAIL  n1 crashed; found in round 2: kill n2 for 1 s',
  );
});

it('suggests --fresh only after a pass on an existing cluster', () => {
  expect(renderVerdict(passedResult, { cluster: 'existing' }, 'page', context)).toMatch(
    /^PASS .*; --fresh tests more\n/,
  );
  expect(renderVerdict(passedResult, {}, 'page', context)).not.toContain('--fresh');
});
