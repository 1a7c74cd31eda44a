// The supervisor's own messages in a unit's log, which record its starts and exits.
import { join } from 'node:path';
import { rotateLog } from '@corral/kit';
import { expect, it } from 'vitest';
import { createTestNode, serviceNode, flushPromises } from '../test-node.js';

function nodeWithService(service: string) {
  const node = serviceNode(service);
  const logEntries = () =>
    node
      .logOf('a.service')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);
  return Object.assign(node, { logEntries, messages: () => logEntries().map(({ msg }) => msg) });
}

it('logs the start and finish of a oneshot service that prints nothing', async () => {
  await using node = nodeWithService('Type=oneshot\nExecStart=/a');
  node.processes.exitOnStart('/a', {});

  await node.supervisor.start('a.service');

  expect(node.messages()).toEqual(['Starting a.service...', 'Finished a.service.']);
  expect(node.logEntries()[0]).toMatchObject({
    time: new Date(node.clock.wallTime()).toISOString(),
    level: 'info',
  });
});

it.each([
  ['an exit code', { code: 1 }, 'Main', 'code=exited, status=1/FAILURE'],
  ['an unnamed exit code', { code: 99 }, 'Main', 'code=exited, status=99/n/a'],
  ['a signal', { signal: 'SIGKILL' }, 'Main', 'code=killed, status=9/KILL'],
  ['a crash', { signal: 'SIGSEGV' }, 'Main', 'code=dumped, status=11/SEGV'],
  [
    'an exit code of ExecStartPre=',
    { code: 2 },
    'Control',
    'code=exited, status=2/INVALIDARGUMENT',
  ],
] as const)(
  'logs the exit status of a oneshot service that fails with %s',
  async (_label, exit, kind, expectedStatus) => {
    const option = kind === 'Main' ? '' : 'ExecStartPre=/a\n';
    await using node = nodeWithService(`Type=oneshot\n${option}ExecStart=/a`);
    node.processes.exitOnStart('/a', exit);

    await node.supervisor.start('a.service');

    expect(node.messages()).toEqual([
      'Starting a.service...',
      `a.service: ${kind} process exited, ${expectedStatus}`,
    ]);
    expect(node.logEntries()[1]).toMatchObject({ level: 'warn' });
  },
);

it('logs when a long-running service starts, exits on its own and is stopped', async () => {
  await using node = nodeWithService('ExecStart=/a');

  await node.supervisor.start('a.service');
  node.processes.exit('/a', {});
  await flushPromises();
  await node.supervisor.start('a.service');
  await node.supervisor.stop('a.service');

  expect(node.messages()).toEqual([
    'Started a.service.',
    'a.service: Deactivated successfully.',
    'Started a.service.',
    'Stopped a.service.',
  ]);
});

it('logs the result and reason when a service cannot start or times out', async () => {
  await using missingProgramNode = nodeWithService('ExecStart=/missing/program');
  await using slowNode = nodeWithService(
    'Type=notify\nTimeoutStartSec=1\nExecStart=/corral/server',
  );

  await missingProgramNode.supervisor.start('a.service');
  const start = slowNode.supervisor.start('a.service');
  await slowNode.clock.advance(1_000);
  await start;

  expect(missingProgramNode.logEntries()).toMatchObject([
    {
      msg: 'a.service: Main process exited, code=exited, status=203/EXEC',
      reason: expect.stringContaining('/missing/program does not exist on the node') as string,
    },
  ]);
  expect(slowNode.logEntries()).toMatchObject([
    { msg: 'a.service: Main process exited, code=killed, status=15/TERM' },
    { msg: "a.service: Failed with result 'timeout'.", reason: 'not ready in time' },
  ]);
});

it("starts a log entry on a new line if the program's output lacks a trailing newline", async () => {
  await using node = createTestNode();
  node.writeUnit('a.service', '[Service]\nType=oneshot\nExecStart=/usr/bin/printf half\n');

  await node.supervisor.start('a.service');

  const lines = node.logOf('a.service').split('\n');
  expect(lines).toEqual([
    expect.stringContaining('Starting a.service...'),
    'half',
    expect.stringContaining('Finished a.service.'),
    '',
  ]);
});

it('starts a log entry on a new line if a rotation has moved the unterminated line', async () => {
  await using node = nodeWithService('ExecStart=/a');
  node.writeFile('logs/a.service.log', 'half');
  rotateLog(join(node.path, 'logs/a.service.log'), 100);

  await node.supervisor.start('a.service');

  expect(node.logOf('a.service')).toMatch(/^\n\{"time"/);
});
