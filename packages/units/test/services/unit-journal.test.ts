// The supervisor's own messages in a unit's log, which record its starts and exits.
import { expect, it } from 'vitest';
import { nodeRoot, serviceNode, settled } from '../node-root.js';

function world(service: string) {
  const node = serviceNode(service);
  const said = () =>
    node
      .logOf('a.service')
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);
  return Object.assign(node, { said, words: () => said().map(({ msg }) => msg) });
}

it('a oneshot that prints nothing has started and finished, at a time', async () => {
  await using node = world('Type=oneshot\nExecStart=/a');
  node.processes.ends('/a', {});

  await node.supervisor.start('a.service');

  expect(node.words()).toEqual(['Starting a.service...', 'Finished a.service.']);
  expect(node.said()[0]).toMatchObject({
    time: new Date(node.clock.wallTime()).toISOString(),
    level: 'info',
  });
});

it.each([
  ['a code', { code: 1 }, 'Main', 'code=exited, status=1/FAILURE'],
  ['a code without a name', { code: 99 }, 'Main', 'code=exited, status=99/n/a'],
  ['a signal', { signal: 'SIGKILL' }, 'Main', 'code=killed, status=9/KILL'],
  ['a crash', { signal: 'SIGSEGV' }, 'Main', 'code=dumped, status=11/SEGV'],
  [
    'a code before its main program',
    { code: 2 },
    'Control',
    'code=exited, status=2/INVALIDARGUMENT',
  ],
] as const)('a oneshot that ends by %s says so', async (_how, exit, kind, words) => {
  const option = kind === 'Main' ? '' : 'ExecStartPre=/a\n';
  await using node = world(`Type=oneshot\n${option}ExecStart=/a`);
  node.processes.ends('/a', exit);

  await node.supervisor.start('a.service');

  expect(node.words()).toEqual([
    'Starting a.service...',
    `a.service: ${kind} process exited, ${words}`,
  ]);
  expect(node.said()[1]).toMatchObject({ level: 'warn' });
});

it('a service that runs on has started, and ended by itself or was stopped', async () => {
  await using node = world('ExecStart=/a');

  await node.supervisor.start('a.service');
  node.processes.end('/a', {});
  await settled();
  await node.supervisor.start('a.service');
  await node.supervisor.stop('a.service');

  expect(node.words()).toEqual([
    'Started a.service.',
    'a.service: Deactivated successfully.',
    'Started a.service.',
    'Stopped a.service.',
  ]);
});

it('a service that could not begin, or not in time, has the result and the reason', async () => {
  await using none = world('ExecStart=/missing/program');
  await using late = world('Type=notify\nTimeoutStartSec=1\nExecStart=/own/server');

  await none.supervisor.start('a.service');
  const start = late.supervisor.start('a.service');
  await late.clock.advance(1_000);
  await start;

  expect(none.said()).toMatchObject([
    {
      msg: 'a.service: Main process exited, code=exited, status=203/EXEC',
      reason: expect.stringContaining('/missing/program does not exist on the node') as string,
    },
  ]);
  expect(late.said()).toMatchObject([
    { msg: 'a.service: Main process exited, code=killed, status=15/TERM' },
    { msg: "a.service: Failed with result 'timeout'.", reason: 'not ready in time' },
  ]);
});

it('begins a line of its own behind a program that ended in the middle of one', async () => {
  await using node = nodeRoot();
  node.unit('a.service', '[Service]\nType=oneshot\nExecStart=/usr/bin/printf half\n');

  await node.supervisor.start('a.service');

  const lines = node.logOf('a.service').split('\n');
  expect(lines).toEqual([
    expect.stringContaining('Starting a.service...'),
    'half',
    expect.stringContaining('Finished a.service.'),
    '',
  ]);
});
