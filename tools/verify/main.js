// `npx nx verify`: runs the tests, simulations and checks that are relevant to a change.
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../build/package-dirs.js';
import { readResult } from '../testing/test-results.js';
import { findChanges } from './changes.js';
import { listComponentFiles, makePlan } from './plan.js';
import { formatCommand, runPlan } from './run-plan.js';

const usage = `Usage: npx nx verify -- [COMPONENT... | --since COMMIT] [--plan]

Runs what is relevant to your change, cheapest first, and stops at the first failure.

  COMPONENT       Treat all files of this package as changed, such as raft or kv-raft
  --since COMMIT  Compare with this commit (default: main; on main, its upstream or HEAD)
  --plan          Only print the steps`;
/** With these, a step would pass although it has tested other code, or less. */
const conflictingVariables = ['CORRAL_STORE', 'CORRAL_REPLACE', 'CORRAL_API'];
const resultFile = join(root, `.cache/tests/verify-${process.pid}.json`);

// nx sets this variable, which would put color codes into logs.
delete process.env['FORCE_COLOR'];

const print = (/** @type {string} */ line) => void process.stdout.write(`${line}\n`);
let isInterrupted = false;
// Wait for the running step, which gets the signal too. If nx kills it first, its temporary clusters remove themselves.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => (isInterrupted = true));

try {
  process.exitCode = await main();
} catch (error) {
  process.stderr.write(`verify: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}

async function main() {
  const { values, positionals: names } = parseArgs({
    allowPositionals: true,
    options: { since: { type: 'string' }, plan: { type: 'boolean' }, help: { type: 'boolean' } },
  });
  if (values.help === true) {
    print(usage);
    return 0;
  }
  if (names.length > 0 && values.since !== undefined)
    throw new Error('name components or pass --since, but not both');
  const variable = conflictingVariables.find((name) => process.env[name] !== undefined);
  if (variable !== undefined) throw new Error(`unset ${variable}, which changes what is tested`);

  const changes = names.length > 0 ? undefined : findChanges(root, values.since);
  const usesContainers = process.platform !== 'linux' || process.env['CORRAL_RUNTIME'] === 'docker';
  const plan = makePlan(changes?.paths ?? names.flatMap(listComponentFiles), {
    seed: randomInt(1, 1_000_000),
    runtime: usesContainers ? 'docker' : 'process',
    jobs: availableParallelism(),
  });
  if (plan.steps.length === 0) {
    const remedy = 'Name one, as in `npx nx verify -- raft`, or pass `-- --since HEAD~1`';
    throw new Error(`nothing was tested: no component differs from ${changes?.base}. ${remedy}`);
  }
  const subject = plan.components.join(', ') || 'failover tests';
  print(
    changes === undefined ? `Components: ${subject}` : `Changed since ${changes.base}: ${subject}`,
  );
  for (const [i, step] of plan.steps.entries())
    print(`${i + 1}. ${step.name}: ${formatCommand(step)}`);
  if (values.plan !== true) return (await runPlan(plan, runStep, print)) ? 0 : 1;
  for (const omission of plan.omissions) print(`left out: ${omission}`);
  return 0;
}

/**
 * @param {import('./plan.js').Step} step
 * @returns {Promise<import('./run-plan.js').StepResult>}
 */
async function runStep({ args }) {
  const startedAt = performance.now();
  const env = { ...process.env, CORRAL_TEST_RESULTS: resultFile };
  const child = spawn(process.execPath, args, { cwd: root, env, stdio: 'inherit' });
  const stop = () => child.kill();
  process.once('SIGTERM', stop);
  const [code] = await once(child, 'exit');
  process.off('SIGTERM', stop);
  const seconds = (performance.now() - startedAt) / 1_000;
  const tests = existsSync(resultFile) ? readResult(resultFile) : undefined;
  rmSync(resultFile, { force: true });
  // An interrupted check verifies its history so far, so its exit code can be 0.
  if (isInterrupted) return { outcome: 'interrupted', seconds };
  const note = tests === undefined ? '' : `${tests.passed} passed, ${tests.skipped} skipped`;
  return code === 0 ? { outcome: 'passed', seconds, note } : { outcome: 'failed', seconds };
}
