// Services with real programs, covering limits, output redirection, notify sockets and processes
// that leave their group.
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive } from '@corral/kit';
import { expect, it } from 'vitest';
import { notifyUnavailableReason } from '../../src/processes/notify-socket.js';
import { createTestNode, waitUntil } from '../test-node.js';
import type { TestNode } from '../test-node.js';

function readFileOrEmpty(node: TestNode, path: string): string {
  const hostPath = join(node.path, path);
  return existsSync(hostPath) ? readFileSync(hostPath, 'utf8') : '';
}

it('applies limits, priorities, directories and I/O redirection to a service', async () => {
  await using node = createTestNode();
  node.writeFile('etc/input', 'some input\n');
  const script =
    'ulimit -n; ulimit -Hn; cat /proc/self/oom_score_adj; nice; ionice; echo $$STATE_DIRECTORY; cat; ' +
    'touch $$RUNTIME_DIRECTORY/here; echo problem >&2';
  node.writeUnit(
    'a.service',
    `[Service]\nType=oneshot\nRemainAfterExit=yes\nLimitNOFILE=100:200\nNice=5\nOOMScoreAdjust=300
IOSchedulingClass=idle\nStateDirectory=%p/x\nStateDirectoryMode=0700\nRuntimeDirectory=a
StandardInput=file:/etc/input\nStandardOutput=append:/srv/out\nStandardError=truncate:/srv/errors
ExecStart=/bin/sh -c "${script}"\n`,
  );
  node.writeFile('srv/out', 'before\n');
  node.writeFile('srv/errors', 'before\n');

  expect(await node.supervisor.start('a.service')).toBe('done');

  const stateDir = join(node.path, 'var/lib/a/x');
  expect(readFileOrEmpty(node, 'srv/out').trim().split('\n')).toEqual([
    'before',
    '100',
    '200',
    '300',
    '5',
    'idle',
    stateDir,
    'some input',
  ]);
  expect(readFileOrEmpty(node, 'srv/errors')).toBe('problem\n');
  expect(statSync(stateDir).mode & 0o777).toBe(0o700);
  expect(existsSync(join(node.path, 'run/a/here'))).toBe(true);
  await node.supervisor.stop('a.service');
  expect(existsSync(join(node.path, 'run/a'))).toBe(false);
  expect(existsSync(stateDir)).toBe(true);
});

it('keeps all output when stdout and stderr go to the same file', async () => {
  await using node = createTestNode();
  node.writeUnit(
    'a.service',
    `[Service]\nType=oneshot\nStandardOutput=truncate:/srv/out
ExecStart=/bin/sh -c "echo first; echo second >&2; echo third"\n`,
  );
  node.writeFile('srv/out', 'before\n');

  await node.supervisor.start('a.service');

  expect(readFileOrEmpty(node, 'srv/out')).toBe('first\nsecond\nthird\n');
});

it('stops a daemon that created its own session, along with its children', async () => {
  await using node = createTestNode();
  node.writeUnit(
    'a.service',
    '[Service]\nType=forking\nPIDFile=/run/a.pid\n' +
      `ExecStart=/bin/sh -c "setsid sh -c 'setsid sleep 600 & echo $$$$ >${node.path}/run/a.pid; exec sleep 601' >/dev/null 2>&1 &"\n`,
  );

  node.writeFile('run/here', '');

  expect(await node.supervisor.start('a.service')).toBe('done');
  const pid = node.supervisor.pidOf('a.service')!;
  expect(readFileOrEmpty(node, 'run/a.pid').trim()).toBe(String(pid));
  expect(isAlive(pid)).toBe(true);
  await node.supervisor.stop('a.service');

  expect(isAlive(pid)).toBe(false);
  expect(node.supervisor.pidOf('a.service')).toBeUndefined();
});

it.runIf(notifyUnavailableReason === undefined)(
  'receives the notifications that a program sends to NOTIFY_SOCKET',
  async () => {
    await using node = createTestNode();
    const notifyScript =
      'use Socket; socket(my $$s, PF_UNIX, SOCK_DGRAM, 0); ' +
      'send($$s, qq(READY=1\\nSTATUS=all is well), 0, pack_sockaddr_un($$ENV{NOTIFY_SOCKET})); sleep 600';
    node.writeUnit(
      'a.service',
      `[Service]\nType=notify\nExecStart=/usr/bin/perl -e '${notifyScript}'\n`,
    );

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(node.reasonOf('a.service')).toBe('all is well');
    await node.supervisor.stop('a.service');
    await waitUntil(
      'the socket to be removed',
      () => readdirSync(join(node.path, 'run/systemd')).length === 0,
    );
  },
);
