import { describe, expect, it } from 'vitest';
import { findCheckTime } from '../../src/kubernetes/analysis/timeline.js';
import { ScriptedRun } from './scripted-run.js';

describe('findCheckTime, if the runner reports a cleanup phase', () => {
  it.each([
    ['the last deletes of the body', false, 'delete', 'Order a'],
    ['the cleanup if the body ends with another write', false, 'update', 'Order b'],
    ["the cleanup if the requests carry Ginkgo's phase", true, 'delete', 'Order b'],
  ] as const)('is the start of %s', (_, isInspected, lastVerb, expected) => {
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
