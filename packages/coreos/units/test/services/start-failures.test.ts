// Failures that occur before a service's program runs, and how Restart= treats them.
// (systemd.service(5), Restart=)
import { describe, expect, it } from 'vitest';
import { createTestNode, serviceNode, flushPromises } from '../test-node.js';

it('restarts a service until its EnvironmentFile= exists', async () => {
  const lines = 'ExecStart=/a\nEnvironmentFile=/run/late\nRestart=always\nRestartSec=2';
  await using node = serviceNode(lines);
  await node.supervisor.start('a.service');
  await node.clock.advance(2_000);
  const stateBefore = await node.subStateOf('a.service');
  node.writeFile('run/late', 'A=1\n');

  await node.clock.advance(2_000);
  await flushPromises();

  expect(stateBefore).toBe('activating auto-restart');
  expect(await node.subStateOf('a.service')).toBe('active running');
  expect(node.processes.environmentOf('/a')['A']).toBe('1');
});

describe('failures before the program runs', () => {
  // Each mark is "+" if the service restarts, for Restart=always, on-failure, on-abnormal, on-abort
  // and no.
  it.each([
    ['ExecStart=/a\nEnvironmentFile=/none', 'resources', '+++--'],
    ['ExecStart=/a\nWorkingDirectory=/none', 'exit-code', '++---'],
    ['ExecStart=/missing', 'exit-code', '++---'],
    ['ExecStart=/a\nExecStartPre=/missing', 'exit-code', '++---'],
    ['ExecStart=/a\nRuntimeDirectory=file/below', 'exit-code', '++---'],
    ['ExecStart=/missing\nRestartPreventExitStatus=203', 'exit-code', '-----'],
    ['ExecStart=/a\nWorkingDirectory=/none\nRestartForceExitStatus=200', 'exit-code', '+++++'],
    // A restart cannot fix an unknown specifier.
    ['ExecStart=/a %z', 'resources', '-----'],
  ])(
    'fails %j with the result %s, and restarts according to Restart=',
    async (lines, result, expected) => {
      const policies = ['always', 'on-failure', 'on-abnormal', 'on-abort', 'no'];
      const marks = policies.map(async (policy) => {
        await using node = serviceNode(`${lines}\nRestart=${policy}`);
        node.writeFile('run/file', '');
        expect(await node.supervisor.start('a.service')).toBe('failed');
        const [state] = await node.supervisor.manager.states(['a.service']);
        expect(state?.result).toBe(result);
        return state?.subState === 'auto-restart' ? '+' : '-';
      });

      expect((await Promise.all(marks)).join('')).toBe(expected);
    },
  );

  it('continues the start if a command with the "-" prefix cannot run', async () => {
    await using node = serviceNode('ExecStartPre=-/missing\nExecStart=/a');

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(node.processes.events).toEqual(['start /a']);
  });
});

it("logs systemd's exit code if the StandardInput= file cannot be opened", async () => {
  await using node = createTestNode();
  node.writeUnit('a.service', '[Service]\nExecStart=/bin/true\nStandardInput=file:/none\n');

  expect(await node.supervisor.start('a.service')).toBe('failed');
  expect(node.logOf('a.service')).toContain('status=208/STDIN');
  expect(node.reasonOf('a.service')).toContain('StandardInput= cannot be opened: ENOENT');
});
