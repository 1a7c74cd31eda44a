// Runs tests, and says in the last lines what they have shown.
//
//   npm test                     the tests that start no program, and those of the main job
//   npm run test:all             everything
//   node tools/test.js others    what `npm test` leaves out
//   node tools/test.js affected  the same, in the projects that a submission affects (tools/affected.js)
//   node tools/test.js total     tells again, as one sum, what `npm test` and the others gave last
//   npm test -- packages/raft    more words are vitest's
//
// With CORRAL_IS_BUILT=yes it takes the programs as they are.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { selectAffected } from './affected.js';
import { closingLines, readResult, sumOf, writeResult } from './test-results.js';

const root = join(import.meta.dirname, '..');
// Its own file: a signal would end npx alone.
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

/** Its exit code; an interruption is handed on. @param {string} program @param {readonly string[]} args */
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

/** Tests that were interrupted leave clusters and programs, which go by the folders that their names tell. */
function leaveNothing() {
  process.stderr.write(
    'interrupted: cleaning up the clusters and processes that the tests started\n',
  );
  // Clusters of the user are none of its business.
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
  // Tests of programs run the built ones, which have to be those of the present sources.
  const isBuilt =
    process.env['CORRAL_IS_BUILT'] === 'yes' || (await run('npm', ['run', '-s', 'package'])) === 0;
  const { filters = [], leftOut = [] } =
    asked === 'affected' ? selectAffected(root, process.env['CORRAL_CI_BASE']) : {};
  const hasPassed =
    isBuilt && (await run(process.execPath, [vitest, 'run', ...filters, ...words])) === 0;
  const result = readResult(fileOf(part));
  // A run that ends before a test has failed is one failure, and so is one without a test.
  const failed = result.failed === 0 && (!hasPassed || result.passed === 0) ? 1 : result.failed;
  writeResult(fileOf(part), { ...result, failed, notTested: [...result.notTested, ...leftOut] });
  tell(readResult(fileOf(part)), part === 'quick');
}

/** @param {import('./test-results.js').Result} result @param {boolean} isPartialRun */
function tell(result, hasRest) {
  process.stdout.write(closingLines(result, hasRest));
  process.exitCode = result.failed === 0 ? 0 : 1;
}
