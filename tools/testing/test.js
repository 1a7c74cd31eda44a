// Runs the tests, and prints a summary at the end.
//
//   npm test                     the quick tests except the costly ones, and the smoke tests
//   npm run test:all             all tests, but only a sample of the fault matrix
//   npm run matrix               the fault matrix, which also accepts the flags of tools/testing/matrix-flags.js
//   node tools/testing/test.js slow       the tests of `npm run test:all` that `npm test` leaves out
//   node tools/testing/test.js gate       the part of these that .ci/run runs
//   node tools/testing/test.js total      prints the combined summary of the last quick and slow or gate runs
//   node tools/testing/test.js durations  writes their durations to durations.json; run it after `.ci/run all`
//   npm test -- packages/etcd/raft    passes further arguments to vitest
//
// It builds first, and most quick tests import the compiled modules. CORRAL_IS_BUILT=yes skips the build.
// If a source has changed since the last one, tests then import the sources, but programs stay outdated.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listPackageDirs } from '../build/package-dirs.js';
import { hasCurrentOutput } from '../build/stale-output.js';
import { isPackageCurrent } from './current-package.js';
import { writeDurations } from './durations.js';
import { parseMatrixFlags } from './matrix-flags.js';
import { gateTests } from './test-plan.js';
import { formatSummary, readResult, mergeResults, writeResult } from './test-results.js';

const root = join(import.meta.dirname, '../..');
// Run vitest's script directly, because a signal sent to npx would not reach vitest.
const vitest = join(root, 'node_modules/vitest/vitest.mjs');
const [mode = 'quick', ...modeArgs] = process.argv.slice(2);
const { variables, vitestArgs } =
  mode === 'matrix' ? parseMatrixFlags(modeArgs) : { variables: {}, vitestArgs: modeArgs };
const testGroup = mode === 'gate' ? 'slow' : mode;
/** @param {string} name */
const resultPath = (name) => join(root, `.cache/tests/${name}.json`);
const skipsBuild = process.env['CORRAL_IS_BUILT'] === 'yes';
const canUseBuild =
  !skipsBuild || listPackageDirs().every((dir) => hasCurrentOutput(join(root, dir)));

// nx sets this variable, which would put color codes into logs.
delete process.env['FORCE_COLOR'];

/** @type {NodeJS.Signals | undefined} */
let receivedSignal;
for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM'])) {
  process.on(signal, () => (receivedSignal = signal));
}

/**
 * Runs a program and returns its exit code. Forwards SIGTERM to the program.
 *
 * @param {string} program
 * @param {readonly string[]} args
 */
async function run(program, args) {
  const env = {
    ...process.env,
    ...variables,
    CORRAL_TESTS: testGroup,
    CORRAL_TEST_MODULES: canUseBuild ? 'built' : 'source',
    CORRAL_TEST_RESULTS: resultPath(testGroup),
  };
  const child = spawn(program, args, { cwd: root, env, stdio: 'inherit' });
  const stop = () => child.kill();
  process.once('SIGTERM', stop);
  const [code] = await once(child, 'exit');
  process.off('SIGTERM', stop);
  if (receivedSignal !== undefined) cleanUpAndExit();
  return code;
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

const readBothTiers = () => mergeResults(['quick', 'slow'].map(resultPath).map(readResult));

if (mode === 'total') printSummary(readBothTiers(), false);
else if (mode === 'durations') writeDurations(readBothTiers().durations);
else {
  rmSync(resultPath(testGroup), { force: true });
  // Build first, because some tests run the built programs, which must match the current sources.
  const buildStep = mode === 'quick' && isPackageCurrent(root) ? 'bundle' : 'package';
  const isBuilt = skipsBuild || (await run('sh', ['tools/build/build.sh', buildStep])) === 0;
  const filters = mode === 'gate' ? gateTests : [];
  const skipNotes =
    mode === 'gate' ? ['the gate omits most slow tests: `.ci/run all` runs them'] : [];
  const hasPassed =
    isBuilt && (await run(process.execPath, [vitest, 'run', ...filters, ...vitestArgs])) === 0;
  const result = readResult(resultPath(testGroup));
  // Count one failure if the run failed without a failing test, or if no test passed.
  const failed = result.failed === 0 && (!hasPassed || result.passed === 0) ? 1 : result.failed;
  writeResult(resultPath(testGroup), {
    ...result,
    failed,
    notTested: [...result.notTested, ...skipNotes],
  });
  printSummary(readResult(resultPath(testGroup)), testGroup === 'quick');
}

/** @param {import('./test-results.js').Result} result @param {boolean} isPartialRun */
function printSummary(result, isPartialRun) {
  process.stdout.write(formatSummary(result, isPartialRun));
  process.exitCode = result.failed === 0 ? 0 : 1;
}
