// Tests when a timeout mentions the host's load.
import { expect, it } from 'vitest';
import { describeSlowness, measureCpuShare } from '../../src/service/slow-service.js';

it.for([
  [0.4, 'it may only be slow'],
  [0.1, 'it may only be slow, because the host was overloaded (a process got only 10% of a core)'],
] as const)('describes a share of %d of a core', ([share, text]) => {
  expect(describeSlowness(share)).toBe(text);
});

it('measures a share of one core', () => {
  expect(measureCpuShare()).toSatisfy((share: number) => share > 0 && share <= 1);
});
