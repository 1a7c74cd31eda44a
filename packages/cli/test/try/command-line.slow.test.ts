// Tests the options and exit codes of `corral try` with short shell scripts.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);
const environment = { PATH: process.env['PATH'] ?? '' };

it.each([
  ['--html', 'dir', 'not a regular file'],
  ['--page', 'dir', 'not a regular file'],
  ['--junit', 'file/junit.xml', 'ENOTDIR|EEXIST'],
])('rejects %s %s before booting a cluster', async (option, path, reason) => {
  mkdirSync(join(home, 'dir'), { recursive: true });
  writeFileSync(join(home, 'file'), '');
  const { code, stderr } = await runInProcess(['try', option, path, '--', 'true'], {
    home,
    environment,
  });

  expect(stderr).toMatch(new RegExp(`E_USAGE \\(2\\) {2}${option} ${path}: .*(${reason})`));
  expect(code).toBe(2);
});

it('exits with 6 if the time runs out before any fault is tried', async () => {
  const options = ['--central', '1', '--time', '1ms', '--junit', 'new/junit.xml'];
  const script = 'curl -sf -XPUT "$CORRAL_URL/v2/keys/a" -dvalue=1';
  const { code, stdout } = await runInProcess(['try', ...options, '--', 'sh', '-c', script], {
    home,
    environment,
  });

  expect(stdout).toMatch(/^No fault was tried: --time ran out before the first run/);
  expect(code).toBe(6);
});

it('exits with 6 if the application never sends the targeted request', async () => {
  const options = ['--central', '1', '--only', 'Put gone#1=answer-lost'];
  const script = 'curl -sf -XPUT "$CORRAL_URL/v2/keys/a" -dvalue=1';
  const { code, stdout } = await runInProcess(['try', ...options, '--', 'sh', '-c', script], {
    home,
    environment,
  });

  expect(stdout).toMatch(/^Your application did not send the request, so no fault was injected\n/);
  expect(code).toBe(6);
});

it('passes with --accept even though a `killed-before` fault causes a finding', async () => {
  const put = (key: string): string => `curl -sf -XPUT "$CORRAL_URL/v2/keys/${key}" -dvalue=1`;
  writeFileSync(join(home, 'worker.sh'), `${put('taken')}; ${put('done')}`);
  const script = 'sh worker.sh; curl -sf "$CORRAL_URL/v2/keys/done"';
  const faultId = 'PUT /v2/keys/done#1=killed-before';
  const options = ['--central', '1', '--kill', 'worker.sh', '--only', faultId, '--accept'];
  const args = ['try', ...options, '-o', 'json', '--junit', 'a.xml', '--', 'sh', '-c', script];
  const { code, stdout } = await runInProcess(args, { home, environment });

  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'survived',
    findings: [{ id: faultId, isAccepted: true, failed: 3 }],
  });
  expect(readFileSync(join(home, 'a.xml'), 'utf8')).toContain('failures="0" skipped="1"');
  expect(code).toBe(0);
  rmSync(join(home, 'corral-try.json'));
});

it('passes the --set options to the members', async () => {
  const script = `curl -s "$CORRAL_URL/v3/kv/put" -d '{"key":"YQ==","value":"${'A'.repeat(4_000)}"}'`;
  const options = ['--central', '1', '--set', 'max-request-bytes=1000'];
  const args = ['try', ...options, '--', 'sh', '-c', `${script}; false`];
  const { stderr } = await runInProcess(args, { home, environment });

  expect(stderr).toContain('request is too large');
});

it('gives each run a clean cluster, even if the tests enable authentication', async () => {
  const calls = [
    ['auth/user/add', { name: 'root', password: 'x' }],
    ['auth/user/grant', { user: 'root', role: 'root' }],
    ['kv/put', { key: 'YQ==', value: 'MQ==' }],
    ['auth/enable', {}],
  ] as const;
  const script = calls
    .map(([path, body]) => `curl -sf "$CORRAL_URL/v3/${path}" -d '${JSON.stringify(body)}'`)
    .join(' && ');
  const options = ['--central', '1', '--only', 'Put a#1=refused'];
  const { code, stdout } = await runInProcess(['try', ...options, '--', 'sh', '-c', script], {
    home,
    environment,
  });

  expect(stdout).toMatch(/^1 finding, caused by 1 of 1 fault\n/);
  expect(stdout).toContain('Failed in 3 of 3 runs with this fault, and in 0 of 4 without it.');
  expect(code).toBe(9);
});
