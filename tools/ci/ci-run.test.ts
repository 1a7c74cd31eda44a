// `.ci/run` installs system packages, so it must reject an unsupported machine before it changes
// anything.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

const script = join(import.meta.dirname, '../../.ci/run');
const firstStepExitCode = 42;

/**
 * Runs the script with only fake programs on PATH. The fake `mktemp` fails, which stops the script
 * at its first step.
 */
function runOnFakeMachine(
  machine: { readonly uid: number; readonly osRelease: string },
  ...args: string[]
): {
  readonly status: number | null;
  readonly stderr: string;
} {
  const bin = mkdtempSync(join(tmpdir(), 'corral-ci-run-'));
  onTestFinished(() => rmSync(bin, { recursive: true, force: true }));
  const fakes = {
    id: `echo ${machine.uid}`,
    cat: machine.osRelease === '' ? 'exit 1' : `echo '${machine.osRelease}'`,
    dirname: 'echo .',
    mktemp: `exit ${firstStepExitCode}`,
  };
  for (const [name, body] of Object.entries(fakes)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  }
  return spawnSync('/bin/bash', [script, ...args], { env: { PATH: bin }, encoding: 'utf8' });
}

describe('.ci/run', () => {
  const debian = 'NAME="Debian GNU/Linux"\nID=debian\nVERSION_ID="12"';

  const runAsRoot = (line: string): ReturnType<typeof runOnFakeMachine> =>
    runOnFakeMachine({ uid: 0, osRelease: debian }, ...(line.match(/\S+/g) ?? []));

  it.each(['', 'all', 'all --shard 2/4', 'all --shard=4/4', 'matrix --runtime docker'])(
    'runs its first step with the arguments "%s" as root on Debian',
    (line) => {
      expect(runAsRoot(line).status).toBe(firstStepExitCode);
    },
  );

  it.each([
    'everything',
    '--shard 1/2',
    'all --shard',
    'all --shard 0/4',
    'all --shard 5/4',
    'nightly --shard 5/4',
  ])('rejects the arguments "%s"', (line) => {
    const { status, stderr } = runAsRoot(line);

    expect(status).toBe(1);
    expect(stderr).toContain(`invalid arguments: ${line}\nusage: `);
  });

  it.each([
    ['a user other than root', { uid: 1000, osRelease: debian }, 'you are not root'],
    ['Ubuntu', { uid: 0, osRelease: 'ID=ubuntu\nID_LIKE=debian' }, 'this system is not Debian'],
    ['a system without /etc/os-release', { uid: 0, osRelease: '' }, 'this system is not Debian'],
  ])('rejects %s and suggests a Debian container', (_, machine, reason) => {
    const { status, stderr } = runOnFakeMachine(machine);

    expect(status).toBe(1);
    expect(stderr).toContain(reason);
    expect(stderr).toContain('tools/ci/in-debian.sh .ci/run');
  });
});
