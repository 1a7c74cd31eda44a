// Builds the input of a classification rule (its `Evidence`) from scripted test runs.
import type { RequestFault } from '@corral/fault-proxy';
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

/**
 * Records a run without the fault. If `pauseMs` is given, the test is paused for that long after it
 * creates its order.
 */
export function recordBaseline(script: Script, pauseMs?: number): TestRun {
  return record(script, { pause: toPause(pauseMs) });
}

export function recordFaulted(script: Script, pauseMs?: number): TestRun {
  return record(script, { failure: fault, pause: toPause(pauseMs) });
}

/**
 * Runs `script` once with the fault and three times without it, and returns these runs as evidence.
 */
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

/**
 * Simulates the start of a test: the test creates an Order, and the operator tries to create a
 * Claim for it. Returns false if the fault hit the operator's write.
 */
export function startOrder(run: ScriptedRun): boolean {
  run.watch();
  run.write('test', 'create', 'Order tea');
  return run.write('operator', 'create', 'Claim a');
}

/**
 * Returns a script for an operator that never retries its failed write, so that the test fails
 * after `timeoutMs`.
 */
export function stuckOperator(timeoutMs = 0): Script {
  return (run) => {
    const hasClaim = startOrder(run);
    run.read();
    if (hasClaim) return;
    run.now += timeoutMs;
    run.fail('there is no claim');
  };
}

/**
 * Returns a script for an operator that retries its failed write and then calls `reconcile`. The
 * simulated test passes, unless `reconcile` calls `run.fail()`.
 */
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

/**
 * Returns a script for a passing test. The final status of the Order is `faulted` if the fault was
 * injected, and `baseline` otherwise.
 */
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
