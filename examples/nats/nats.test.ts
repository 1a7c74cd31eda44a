// Shows that a check without any hint finds the writes that NATS loses, and the fault that causes it.
//
//     npx vitest run examples/nats
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';

// The check and its reduction take several minutes.
vi.setConfig({ testTimeout: 600_000 });

const cwd = import.meta.dirname;
const image = 'corral-example/nats:2';
const hasDocker = spawnSync('docker', ['version']).status === 0;

function buildImageIfMissing(): void {
  if (spawnSync('docker', ['image', 'inspect', image]).status === 0) return;
  const build = ['--no', '--', 'corral', 'image', 'build', 'node', '--no-latest'];
  const [nodeImage = ''] = execFileSync('npx', build, { cwd, encoding: 'utf8' }).split(' ');
  execFileSync('docker', ['build', `--build-arg=NODE_IMAGE=${nodeImage}`, '--tag', image, cwd]);
}

test('NATS loses acknowledged writes in a power loss', async ({ skip, signal }) => {
  skip(!hasDocker, 'NATS needs Docker');
  skip(spawnSync('python3', ['--version']).status !== 0, "NATS's client needs python3");
  buildImageIfMissing();
  const out = mkdtempSync(join(tmpdir(), 'corral-nats-'));
  const args = ['--client', './client.py', '--seed', '1', '--shrink-time', '3m', '--out', out];

  const [stdout, stderr] = await new Promise<string[]>((resolve) => {
    execFile(
      'npx',
      ['--no', '--', 'corral', 'check', 'run', ...args],
      { cwd, signal },
      (_, ...output) => resolve(output),
    );
  });

  expect(stdout, stderr).toMatch(/^FAIL +\d+ of \d+ acknowledged writes were lost/);
  expect(stdout, stderr).toMatch(/\n smallest schedule +power-loss /);
  rmSync(out, { recursive: true });
});
