// Runs the tests, and prints a summary at the end.
//
//   npm test                                   the quick tier
//   npm test -- packages/etcd/raft             passes further arguments to vitest
//   npm run test:all                           every tier, which includes only a sample of the fault matrix
//   npm run matrix                             the fault matrix, which also accepts the flags of matrix-flags.js
//   node tools/testing/test.js gate,slow       these tiers of test-tiers.js
//   node tools/testing/test.js engines         the tests for tools/host/other-engine.sh
//   node tools/testing/test.js total RUN...    prints one summary for earlier runs, such as `quick gate,slow`
//   node tools/testing/test.js durations RUN...  updates durations.json from earlier runs
//
// It builds first, so that type errors fail the run. Most quick tests then import the compiled modules.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { updateDurations } from './durations.js';
import { parseMatrixFlags } from './matrix-flags.js';
import {
  createFailedResult,
  formatSummary,
  readResult,
  mergeResults,
  writeResult,
} from './test-results.js';
import { listUnselectedGlobs } from './test-tiers.js';

const root = join(import.meta.dirname, '../..');
// Run vitest's script directly, because a signal sent to npx would not reach vitest.
const vitest = join(root, 'node_modules/vitest/vitest.mjs');
const [mode = 'quick', ...modeArgs] = process.argv.slice(2);
const { variables, vitestArgs } =
  mode === 'matrix' ? parseMatrixFlags(modeArgs) : { variables: {}, vitestArgs: modeArgs };
/** @param {string} name */
const resultPath = (name) => join(root, `.cache/tests/${name}.json`);
const resultFile = process.env['CORRAL_TEST_RESULTS'] ?? resultPath(mode);

// nx sets this variable, which would put color codes into logs.
delete process.env['FORCE_COLOR'];

/** @type {NodeJS.Signals | undefined} */
let receivedSignal;
for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM'])) {
  process.on(signal, () => (receivedSignal = signal));
}

/**
 * Runs a program and returns its exit code, or the signal that ended it. Forwards SIGTERM to the program.
 *
 * @param {string} program
 * @param {readonly string[]} args
 */
async function run(program, args) {
  const env = {
    ...process.env,
    ...variables,
    CORRAL_TESTS: mode,
    CORRAL_TEST_MODULES: 'built',
    CORRAL_TEST_RESULTS: resultFile,
  };
  const child = spawn(program, args, { cwd: root, env, stdio: 'inherit' });
  const stop = () => child.kill();
  process.once('SIGTERM', stop);
  const [code, signal] = await once(child, 'exit');
  process.off('SIGTERM', stop);
  if (receivedSignal !== undefined) cleanUpAndExit();
  return code ?? signal;
}

/**
 * Cleans up after an interrupt, and exits. `corral gc` recognizes the leftover clusters and
 * processes by the names of their temporary directories.
 */
function cleanUpAndExit() {
  process.stderr.write(
    'interrupted: cleaning up the clusters and processes that the tests started\n',
  );
  // Use an empty CORRAL_HOME, so that `corral gc` does not touch the user's clusters.
  const home = mkdtempSync(join(tmpdir(), 'corral-no-clusters-'));
  const corral = join(root, 'packages/cli/bin/corral.js');
  spawnSync(process.execPath, [corral, 'gc'], { env: { ...process.env, CORRAL_HOME: home } });
  rmSync(home, { recursive: true, force: true });
  process.exit(receivedSignal === 'SIGINT' ? 130 : 143);
}

const readEarlierRuns = () => mergeResults(modeArgs.map(resultPath).map(readResult));

if (['total', 'durations'].includes(mode) && modeArgs.length === 0) {
  process.stderr.write(`name the runs to read, as in: test.js ${mode} quick gate,slow\n`);
  process.exitCode = 2;
} else if (mode === 'total') printSummary(readEarlierRuns(), false);
else if (mode === 'durations') updateDurations(readEarlierRuns().durations);
else {
  exitIfModeIsUnknown();
  rmSync(resultFile, { force: true });
  const result = await buildAndTest();
  writeResult(resultFile, result);
  printSummary(result, mode === 'quick');
}

/** vitest would reject the mode too, but only after the build. */
function exitIfModeIsUnknown() {
  try {
    listUnselectedGlobs(mode);
  } catch (error) {
    process.stderr.write(`${String(error)}\n`);
    process.exit(2);
  }
}

async function buildAndTest() {
  const buildStatus = await run(process.execPath, ['tools/build/build.js']);
  if (buildStatus !== 0) return createFailedResult(`the build exited with ${buildStatus}`);

  const status = await run(process.execPath, [vitest, 'run', ...vitestArgs]);
  const result = readResult(resultFile);
  if (result.failures.length > 0) return result;
  if (status !== 0) return { ...result, failures: [`vitest exited with ${status}`] };
  return result.passed === 0 ? { ...result, failures: ['no test ran'] } : result;
}

/** @param {import('./test-results.js').Result} result @param {boolean} isPartialRun */
function printSummary(result, isPartialRun) {
  process.stdout.write(formatSummary(result, isPartialRun));
  process.exitCode = result.failures.length === 0 ? 0 : 1;
}
