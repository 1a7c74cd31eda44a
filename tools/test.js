// Runs the tests, and prints a summary at the end.
//
//   npm test                     the quick tests, which start no program, and the main-job tests
//   npm run test:all             all tests
//   node tools/test.js others    the tests that `npm test` leaves out
//   node tools/test.js affected  the same, but only in affected projects (see tools/affected.js)
//   node tools/test.js total     prints the combined summary of the last `npm test` and `others` runs
//   npm test -- packages/raft    passes further arguments to vitest
//
// Set CORRAL_IS_BUILT=yes to skip the build.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { selectAffected } from './affected.js';
import { closingLines, readResult, sumOf, writeResult } from './test-results.js';

const root = join(import.meta.dirname, '..');
// Run vitest directly instead of through npx, because a signal would stop only npx.
const vitest = join(root, 'node_modules/vitest/vitest.mjs');
const [asked = 'quick', ...words] = process.argv.slice(2);
const part = asked === 'affected' ? 'others' : asked;
/** @param {string} name */
const fileOf = (name) => join(root, `.cache/tests/${name}.json`);

/** @type {NodeJS.Signals | undefined} */
let interruption;
for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM'])) {
  process.on(signal, () => (interruption = signal));
}

/**
 * Runs a program and returns its exit code. Forwards SIGTERM to the program.
 *
 * @param {string} program
 * @param {readonly string[]} args
 */
async function run(program, args) {
  const env = { ...process.env, CORRAL_TESTS: part, CORRAL_TEST_RESULTS: fileOf(part) };
  const child = spawn(program, args, { cwd: root, env, stdio: 'inherit' });
  const stop = () => child.kill();
  process.once('SIGTERM', stop);
  const [code] = await once(child, 'exit');
  process.off('SIGTERM', stop);
  if (interruption !== undefined) leaveNothing();
  return code;
}

/**
 * Runs `corral gc`, which finds the clusters and processes of interrupted tests by their directory
 * names, and exits.
 */
function leaveNothing() {
  process.stderr.write(
    'interrupted: cleaning up the clusters and processes that the tests started\n',
  );
  // Use an empty CORRAL_HOME, so that `corral gc` does not touch the user's clusters.
  const home = mkdtempSync(join(tmpdir(), 'corral-no-clusters-'));
  const corral = join(root, 'packages/cli/bin/corral.js');
  spawnSync(process.execPath, [corral, 'gc'], { env: { ...process.env, CORRAL_HOME: home } });
  rmSync(home, { recursive: true, force: true });
  process.exit(interruption === 'SIGINT' ? 130 : 143);
}

if (part === 'total') {
  tell(sumOf(['quick', 'others'].map(fileOf).map(readResult)), false);
} else {
  rmSync(fileOf(part), { force: true });
  // Build first, because some tests run the built programs, which must match the current sources.
  const isBuilt =
    process.env['CORRAL_IS_BUILT'] === 'yes' || (await run('npm', ['run', '-s', 'package'])) === 0;
  const { filters = [], leftOut = [] } =
    asked === 'affected' ? selectAffected(root, process.env['CORRAL_CI_BASE']) : {};
  const hasPassed =
    isBuilt && (await run(process.execPath, [vitest, 'run', ...filters, ...words])) === 0;
  const result = readResult(fileOf(part));
  // Count one failure if the run failed without a failing test, or if no test passed.
  const failed = result.failed === 0 && (!hasPassed || result.passed === 0) ? 1 : result.failed;
  writeResult(fileOf(part), { ...result, failed, notTested: [...result.notTested, ...leftOut] });
  tell(readResult(fileOf(part)), part === 'quick');
}

/** @param {import('./test-results.js').Result} result @param {boolean} isPartialRun */
function tell(result, hasRest) {
  process.stdout.write(closingLines(result, hasRest));
  process.exitCode = result.failed === 0 ? 0 : 1;
}
