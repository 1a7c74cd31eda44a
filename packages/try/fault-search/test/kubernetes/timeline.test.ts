import { describe, expect, it } from 'vitest';
import { findCheckTime } from '../../src/kubernetes/analysis/timeline.js';
import { ScriptedRun } from './scripted-run.js';

describe('findCheckTime, which finds the moment at which the cleanup of a test starts', () => {
  it.each([
    ['the deletes at the end of the test body', false, 'delete', 'Order a'],
    ['the cleanup phase when the test body does not end with a delete', false, 'update', 'Order b'],
    ['the cleanup phase when Ginkgo reports the phase of each request', true, 'delete', 'Order b'],
  ] as const)('returns the start of %s', (_, isInspected, lastVerb, expected) => {
    const scripted = new ScriptedRun({}, 1);
    Object.assign(scripted, { isInspected, hasOperatorProcess: true });
    scripted.watch();
    scripted.write('test', 'create', 'Order a');
    scripted.write('test', lastVerb, 'Order a');
    const times = { 'Order a': scripted.now, 'Order b': 0 };
    scripted.cleanUp('Order b');
    times['Order b'] = scripted.now;

    const run = { ...scripted.toTestRun(), result: scripted.getResult() };

    expect(findCheckTime(run)).toBe(times[expected]);
  });
});
