// Behavior that can only be tested with real processes.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findInvocationProcesses } from '../../src/processes/process-table.js';
import { hostProcessManager } from '../../src/processes/processes.js';
import { createTestNode, identityMapping, waitUntil } from '../test-node.js';
import type { TestNode } from '../test-node.js';

/** Returns the unit's log without the supervisor's lines. */
function programOutput(node: TestNode, name: string): string {
  return node.logOf(name).replace(/^\{"time":.*"pkg":"units".*\n/gm, '');
}

const shellAsServerMapping = {
  ...identityMapping,
  isOwnServer: (path: string) => path === '/bin/sh',
};

it('lists a process even while it is in the middle of an exec', async () => {
  const execLoop = '[ "$1" -gt 0 ] && exec sh -c "$0" "$0" $(($1 - 1))';
  const invocation = randomUUID();
  const env = { PATH: '/usr/bin:/bin', INVOCATION_ID: invocation };
  const child = spawn('sh', ['-c', execLoop, execLoop, '100000'], { env, stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child, 'spawn');

  const counts = Array.from({ length: 60 }, () => findInvocationProcesses(invocation).length);

  expect(new Set(counts)).toEqual(new Set([1]));
});

it('lists a wrapper that gets its invocation ID after an earlier scan', async () => {
  const invocation = randomUUID();
  const script = 'read -r id; INVOCATION_ID=$id exec sh -c "echo started; read -r line"';
  const child = spawn('sh', ['-c', script], { env: { PATH: '/usr/bin:/bin' } });
  onTestFinished(() => void child.kill('SIGKILL'));
  expect(findInvocationProcesses(invocation)).toEqual([]);

  child.stdin.write(`${invocation}\n`);
  await once(child.stdout, 'data');

  expect(findInvocationProcesses(randomUUID())).toEqual([]);
  expect(findInvocationProcesses(invocation)).toMatchObject([{ pid: child.pid }]);
});

describe('real processes', () => {
  it('applies the environment, working directory and umask, and logs the output', async () => {
    await using node = createTestNode();
    node.writeFile('etc/env', 'B="two words"\n');
    node.writeFile('srv/here', '');
    node.writeUnit(
      'a.service',
      '[Service]\nType=oneshot\nUMask=0077\nWorkingDirectory=/srv\nEnvironment=A=%n\n' +
        'EnvironmentFile=/etc/env\nExecStart=/bin/sh -c "echo $$A:$$B:$$INVOCATION_ID; pwd; touch made" ; \\\n' +
        '  /bin/echo ${B} $B\n',
    );

    const result = await node.supervisor.start('a.service');

    expect(result).toBe('done');
    const [first = '', ...rest] = programOutput(node, 'a.service').trim().split('\n');
    expect(first).toMatch(/^a\.service:two words:[0-9a-f]{32}$/);
    expect(rest).toEqual([join(node.path, 'srv'), 'two words two words']);
    expect(statSync(join(node.path, 'srv/made')).mode & 0o777).toBe(0o600);
  });

  it('kills the remaining processes in the group when the main process exits', async () => {
    await using node = createTestNode();
    node.writeUnit(
      'a.service',
      '[Service]\nExecStart=/bin/sh -c "sleep 600 & echo $! >&2; exec sleep 601"\n',
    );
    await node.supervisor.start('a.service');
    await waitUntil(
      'the child to write its pid',
      () => programOutput(node, 'a.service').trim() !== '',
    );
    const child = Number(programOutput(node, 'a.service').trim());
    const main = node.supervisor.pidOf('a.service')!;

    process.kill(main, 'SIGKILL');
    await waitUntil('the child to exit', () => !isAlive(child));

    expect(node.stateOf('a.service')).toBe('failed');
    expect(node.reasonOf('a.service')).toBe('killed by SIGKILL');
  });

  it('sends SIGKILL to a paused process that ignores SIGTERM', async () => {
    await using node = createTestNode();
    node.writeUnit(
      'a.service',
      '[Service]\nTimeoutStopSec=200ms\nExecStart=/bin/sh -c "trap : TERM; echo ready; while :; do sleep 0.05; done"\n',
    );
    await node.supervisor.start('a.service');
    await waitUntil('the trap to be set', () => programOutput(node, 'a.service').includes('ready'));
    const pid = node.supervisor.pidOf('a.service')!;
    node.supervisor.signalAll('SIGSTOP');

    await node.supervisor.stop('a.service');

    expect(isAlive(pid)).toBe(false);
    expect(hostProcessManager.isGroupAlive(pid)).toBe(false);
    expect(node.stateOf('a.service')).toBe('failed');
  });

  it('becomes active when a server writes READY=1 to its pipe', async () => {
    await using node = createTestNode({ mapping: shellAsServerMapping });
    node.writeUnit(
      'a.service',
      '[Service]\nType=notify\nExecStart=/bin/sh -c "echo READ >&3; sleep 0.2; echo READY=1 >&3; cat <&3"\n',
    );

    const result = await node.supervisor.start('a.service');

    expect(result).toBe('done');
    expect(node.changes).toEqual(['a.service activating', 'a.service active']);
  });

  it('fails the start if the process exits before it is ready', async () => {
    await using node = createTestNode({ mapping: shellAsServerMapping });
    node.writeUnit('a.service', '[Service]\nType=notify\nExecStart=/bin/sh -c "exit 4"\n');

    expect(await node.supervisor.start('a.service')).toBe('failed');
    expect(node.reasonOf('a.service')).toBe('/bin/sh exited with 4');
  });

  it('fails the start with the reason if the program cannot be executed', async () => {
    await using node = createTestNode();
    node.writeUnit('a.service', '[Service]\nExecStart=/nonexistent/program\n');

    expect(await node.supervisor.start('a.service')).toBe('failed');
    expect(node.reasonOf('a.service')).toContain(
      'cannot be run: spawn /nonexistent/program ENOENT',
    );
  });

  it('restarts a crashed service with a new pid', async () => {
    await using node = createTestNode();
    node.writeUnit(
      'a.service',
      '[Service]\nRestart=always\nRestartSec=10ms\nExecStart=/bin/sleep 600\n',
    );
    await node.supervisor.start('a.service');
    const first = node.supervisor.pidOf('a.service')!;

    process.kill(first, 'SIGKILL');
    await waitUntil(
      'the service to restart',
      () => ![undefined, first].includes(node.supervisor.pidOf('a.service')),
    );

    expect(node.stateOf('a.service')).toBe('active');
  });

  it.each(['killAll', 'stopAll'] as const)('cancels a pending start on %s', async (method) => {
    await using node = createTestNode();
    node.writeUnit('a.service', '[Service]\nType=oneshot\nExecStart=/bin/sleep 600\n');
    node.writeUnit(
      'b.service',
      '[Unit]\nWants=a.service\nAfter=a.service\n[Service]\nExecStart=/bin/sleep 601\n',
    );
    const starting = node.supervisor.start('b.service');
    await waitUntil('a.service to run', () => node.supervisor.pidOf('a.service') !== undefined);

    await node.supervisor[method]();

    expect(await starting).toBe('canceled');
    expect(node.supervisor.pidOf('b.service')).toBeUndefined();
  });
});
