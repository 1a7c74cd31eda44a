// Follows the guide: a probe finds the shop's bug, and the fixed shop passes a check with its client.
//
//     npx vitest run examples/shop
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';

// The images take a minute to build, and a whole check several more.
vi.setConfig({ testTimeout: 1_200_000 });

const cwd = import.meta.dirname;

/** Checks a copy of the shop, and resolves to the check's stdout and stderr. */
function check(
  flags: readonly string[],
  signal: AbortSignal,
  editApi = (code: string) => code,
): Promise<string[]> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-shop-'));
  onTestFinished(({ task }) => {
    if (task.result?.state !== 'fail') rmSync(dir, { recursive: true });
  });
  const shop = join(dir, 'shop');
  cpSync(cwd, shop, { recursive: true });
  writeFileSync(join(shop, 'api.py'), editApi(readFileSync(join(shop, 'api.py'), 'utf8')));
  const corral = ['--no', '--', 'corral'];
  const build = [...corral, 'image', 'build', 'node', '--no-latest'];
  const [nodeImage] = execFileSync('npx', build, { cwd, encoding: 'utf8' }).split(' ');
  const args = [
    'check',
    'run',
    `--compose=${shop}/compose.yaml`,
    `--out=${dir}/results`,
    '--seed=1',
    '--shrink-time=0s',
  ];
  const env = { ...process.env, NODE_IMAGE: nodeImage };
  return new Promise((resolve) => {
    execFile('npx', [...corral, ...args, ...flags], { cwd, signal, env }, (_, ...output) =>
      resolve(output),
    );
  });
}

beforeEach(({ skip }) => {
  skip(spawnSync('docker', ['version']).status !== 0, 'the shop needs Docker');
  skip(spawnSync('docker', ['compose', 'version']).status !== 0, 'the shop needs Docker Compose');
});

test('a probe finds that the API never reconnects to its database', async ({ signal }) => {
  const [stdout, stderr] = await check(['--probe=http://web:8080/orders'], signal);

  expect(stdout, stderr).toMatch(/^FAIL +the application did not recover .* after kill-unit db/);
  expect(stdout, stderr).toMatch(/\n clue +api-\d logged: .*connection already closed/);
});

test('the fixed shop loses no order', async ({ skip, signal }) => {
  skip(spawnSync('python3', ['--version']).status !== 0, "the shop's client needs python3");

  const [stdout, stderr] = await check(['--client=./client.py'], signal, (code) =>
    code.replace('# if db.closed', 'if db.closed'),
  );

  expect(stdout, stderr).toMatch(/^PASS /);
  for (const service of ['db', 'queue', 'api-1', 'api', 'web', 'worker'])
    expect(stdout).toMatch(new RegExp(`\\n \\d+ +${service} +crash `));
});
