// Builds the evidence for a rule from scripted runs.
import type { RequestFault } from '@corral/witness';
import type { Evidence } from '../../../src/classifier/rule.js';
import type { RunOptions } from '../../../src/runs/test-environment.js';
import type { TestRun } from '../../../src/runs/test-run.js';
import { ScriptedRun } from '../scripted-run.js';
import type { Script } from '../scripted-run.js';

export const fault: RequestFault = { name: 'create claim a', count: 1, kind: 'refused' };

export function record(script: Script, options: RunOptions = {}): TestRun {
  const scripted = new ScriptedRun(options, 1);
  script(scripted);
  return { ...scripted.toTestRun(), result: scripted.getResult(), pause: options.pause };
}

/** Records a run without the fault. With `pauseMs`, the test is paused after its only write. */
export function recordBaseline(script: Script, pauseMs?: number): TestRun {
  return record(script, { pause: toPause(pauseMs) });
}

export function recordFaulted(script: Script, pauseMs?: number): TestRun {
  return record(script, { failure: fault, pause: toPause(pauseMs) });
}

/** By default, the evidence has one faulted run and three baseline runs of `script`. */
export function createEvidence(script: Script, overrides: Partial<Evidence> = {}): Evidence {
  return {
    run: recordFaulted(script),
    repetitions: [],
    baselines: [1, 2, 3].map(() => recordBaseline(script)),
    findProbe: () => undefined,
    isSelected: false,
    isStrict: false,
    ...overrides,
  };
}

/** Starts a test that creates an order. Returns whether the operator could create its claim. */
export function startOrder(run: ScriptedRun): boolean {
  run.watch();
  run.write('test', 'create', 'Order tea');
  return run.write('operator', 'create', 'Claim a');
}

/** The operator never retries, and the test fails after `timeoutMs`. */
export function stuckOperator(timeoutMs = 0): Script {
  return (run) => {
    const hasClaim = startOrder(run);
    run.read();
    if (hasClaim) return;
    run.now += timeoutMs;
    run.fail('there is no claim');
  };
}

/** The operator retries and then calls `reconcile`. The test passes unless `reconcile` fails it. */
export function retryingOperator(
  reconcile: (run: ScriptedRun, isFaulted: boolean) => void,
): Script {
  return (run) => {
    const isFaulted = !startOrder(run);
    if (isFaulted) run.write('operator', 'create', 'Claim a');
    reconcile(run, isFaulted);
    run.read();
    run.cleanUp('Order tea');
  };
}

/** The test passes, and the order's final status depends on whether the fault was injected. */
export function statusOperator(baseline: object, faulted: object): Script {
  return retryingOperator((run, isFaulted) => {
    run.write('operator', 'update', 'Order tea', { status: isFaulted ? faulted : baseline });
  });
}

export function writeInvoice(run: ScriptedRun, verb: 'create' | 'delete', number: number): void {
  const metadata = { generateName: 'invoice-' };
  run.write('operator', verb, `Invoice invoice-${number}`, { metadata });
}

function toPause(quietMs: number | undefined): RunOptions['pause'] {
  return quietMs === undefined ? undefined : { afterWrites: 1, quietMs };
}
