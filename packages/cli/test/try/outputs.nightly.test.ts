// Tests that a command that runs as a whole leaves the user's reports and snapshots alone.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);
const corral = join(import.meta.dirname, '../../bin/corral');

it('restores the report of a whole command, and redirects its coverage data', async () => {
  const cwd = mkdtempSync(join(home, 'project-'));
  mkdirSync(join(cwd, 'coverage'));
  writeFileSync(join(cwd, 'junit.xml'), 'old');
  const script =
    'echo new >"$2"; touch "$GOCOVERDIR/data"; curl -sSf -XPUT "$CORRAL_URL/v2/keys/a"';
  const options = ['--central', '1', '--only', 'PUT /v2/keys/a#1=refused'];
  const args = ['try', ...options, '--', 'sh', '-c', script, 'sh', '--junitxml', 'junit.xml'];

  const { code } = await runInProcess(args, { home, cwd, environment: { GOCOVERDIR: 'coverage' } });

  expect(code).toBe(9);
  expect(readFileSync(join(cwd, 'junit.xml'), 'utf8')).toBe('old');
  expect(readdirSync(join(cwd, 'coverage'))).toEqual([]);
});

it.each([
  ['ends', '', 0],
  ['is interrupted', 'kill -INT "$CORRAL_PID"; exec sleep 600', 130],
])("keeps the user's edit of a file that it restores when the search %s", async (_, end, code) => {
  const cwd = mkdtempSync(join(home, 'project-'));
  mkdirSync(join(cwd, 'sub'));
  writeFileSync(join(cwd, 'junit.xml'), 'draft');
  // The command stands in for the user, because its flag names sub/junit.xml.
  const script = `echo edited >junit.xml; cd sub; curl -s -XPUT "$CORRAL_URL/v2/keys/a"; ${end}\nexit 0`;
  const options = ['--central', '1', '--only', 'PUT /v2/keys/a#1=refused'];
  const args = ['try', ...options, '--', 'sh', '-c', script, 'sh', '--junitxml', 'junit.xml'];
  const env = { ...process.env, CORRAL_HOME: home };

  const line = 'CORRAL_PID=$$ exec "$0" "$@"';
  const result = spawnSync('sh', ['-c', line, corral, ...args], { cwd, env, encoding: 'utf8' });
  await runInProcess(['gc'], { home });

  expect(result.status, result.stderr).toBe(code);
  const copies = result.stderr.match(/(?<=displaced version: )[^)]+/g) ?? [];
  expect(copies).toEqual([expect.stringContaining(join(home, 'displaced'))]);
  expect(copies.map((path) => readFileSync(path, 'utf8'))).toEqual(['edited\n']);
});

it.each([
  ['with --only', ['--only', 'PUT /v2/keys/a#1=refused']],
  ['that bypasses the shims', ['--jobs', '1']],
])(
  'restores the reports of a script %s, and names the others',
  async (_, options) => {
    const cwd = mkdtempSync(join(home, 'project-'));
    const files = {
      'test.sh': 'REPORT=junit.xml\nsh runner --junitxml $REPORT',
      runner:
        'date +%N | tee "$2" >configured.xml; curl -s -XPUT "$CORRAL_URL/v2/keys/a" -dvalue=1 || true',
      'junit.xml': 'old',
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    const args = ['try', '--central', '1', '--quiet', ...options, '--', 'sh', 'test.sh'];

    const { stderr } = await runInProcess(args, { home, cwd });

    expect(readFileSync(join(cwd, 'junit.xml'), 'utf8')).toBe('old');
    expect(stderr).toContain('files that Corral cannot restore: configured.xml. ');
    expect(stderr.match(/^Corral undoes changes/gm)).toHaveLength(1);
  },
  300_000,
);

it.each(['>test.log 2>&1', '2>&1 | cat | tee test.log'])(
  "leaves Corral's own log alone with %s",
  (redirection) => {
    const cwd = mkdtempSync(join(home, 'project-'));
    const script = [
      'if false; then go test | tee test.log; fi',
      'echo during the search >>test.log',
      'curl -s -XPUT "$CORRAL_URL/v2/keys/a" -dvalue=1 || true',
    ];
    writeFileSync(join(cwd, 'test.sh'), script.join('\n'));
    const line = `"$0" try --central 1 --only 'PUT /v2/keys/a#1=refused' -- sh test.sh ${redirection}`;

    spawnSync('sh', ['-c', line, corral], { cwd, env: { ...process.env, CORRAL_HOME: home } });

    const log = readFileSync(join(cwd, 'test.log'), 'utf8');
    expect(log).toContain('PUT /v2/keys/a');
    expect(log).not.toMatch(/\0|restored:/);
  },
);

it('refuses to update snapshots under the faults of corral run', async () => {
  const args = ['run', '--fault', 'kill leader', '--', 'sh', '-c', 'jest -u'];

  const { code, stderr } = await runInProcess(args, { home });

  expect([code, stderr]).toEqual([2, expect.stringContaining('would overwrite your snapshots')]);
});
