// Stops, kills, pauses and timeouts that interrupt another operation, with fake processes.
import { describe, expect, it } from 'vitest';
import { serviceNode } from '../test-node.js';

describe('stopping a service', () => {
  it('sends KillSignal= to processes that appear during the stop', async () => {
    await using node = serviceNode('ExecStart=/a');
    node.processes.ignoreSigterm('/a');
    await node.supervisor.start('a.service');
    const stop = node.supervisor.stop('a.service');
    await node.clock.advance(0);

    node.processes.spawnChild('/a', '/late');
    node.processes.exit('/a', {});
    await node.clock.advance(100);

    expect(node.processes.events.at(-1)).toBe('SIGTERM /late');
    await stop;
  });

  it.each(['ExecStop=/hangs\nExecStop=/next', 'ExecStopPost=/hangs\nExecStopPost=/next'])(
    'kills a stop command that exceeds TimeoutStopSec= (%j)',
    async (lines) => {
      await using node = serviceNode(`ExecStart=/a\nTimeoutStopSec=5\n${lines}`);
      await node.supervisor.start('a.service');

      const stop = node.supervisor.stop('a.service');
      await node.clock.advance(5_000);

      expect(node.processes.events).toContain('SIGKILL /hangs');
      expect(node.processes.events).not.toContain('start /next');
      expect(node.processes.events).toContain('SIGTERM /a');
      expect(node.stateOf('a.service')).toBe('failed');
      await stop;
    },
  );

  it('does not let the watchdog fire while the service is stopping', async () => {
    await using node = serviceNode('WatchdogSec=1\nTimeoutStopSec=5\nExecStart=/a');
    node.processes.ignoreSigterm('/a');
    await node.supervisor.start('a.service');

    const stop = node.supervisor.stop('a.service');
    await node.clock.advance(5_000);
    await stop;

    expect(node.processes.events).toEqual(['start /a', 'SIGTERM /a', 'SIGKILL /a']);
    expect(node.clock.pendingTimers).toBe(0);
  });

  it('closes the notify socket if the stop arrives while it is still being opened', async () => {
    await using node = serviceNode('Type=notify\nExecStart=/a\nExecStopPost=/after');
    node.processes.exitOnStart('/after', {});
    const { clock, processes } = node;
    const listen = processes.listen.bind(processes);
    processes.listen = async (path, onNotification) => {
      await clock.sleep(100);
      return listen(path, onNotification);
    };
    const start = node.supervisor.start('a.service');
    await clock.advance(50);

    await node.supervisor.stop('a.service');
    await clock.advance(100);

    expect(await start).toBe('canceled');
    expect(processes.openSocketCount).toBe(0);
    expect(processes.events).toEqual(['start /after']);
  });
});

describe('killAll', () => {
  it.each([
    ['ExecStop=/one\nExecStop=/two', 'stop'],
    ['ExecStopPost=/one', 'stop'],
    ['ExecStopPost=/one', 'exit'],
  ])("runs no more commands from %j if it interrupts the service's %s", async (lines, phase) => {
    await using node = serviceNode(`ExecStart=/a\n${lines}`);
    node.processes.ignoreSigterm('/a');
    node.processes.ignoreSigterm('/child');
    await node.supervisor.start('a.service');
    node.processes.spawnChild('/a', '/child');
    if (phase === 'stop') void node.supervisor.stop('a.service');
    else node.processes.exit('/a', {});
    await node.clock.advance(0);
    const startsBefore = node.processes.events.filter((event) => event.startsWith('start'));

    await node.supervisor.killAll();
    await node.clock.advance(60_000);

    expect(node.processes.events.filter((event) => event.startsWith('start'))).toEqual(
      startsBefore,
    );
    expect(node.stateOf('a.service')).toBe('inactive');
  });
});

it('sends KillSignal= when a start times out, and runs no further command', async () => {
  await using node = serviceNode('TimeoutStartSec=5\nExecStartPre=/slow\nExecStart=/a');
  node.processes.ignoreSigterm('/slow');
  const start = node.supervisor.start('a.service');
  await node.clock.advance(5_000);

  node.processes.exit('/slow', { code: 0 });
  await node.clock.advance(100);

  expect(await start).toBe('timeout');
  expect(node.processes.events).toEqual(['start /slow', 'SIGTERM /slow']);
});

it("pauses processes that have left the service's group", async () => {
  await using node = serviceNode('ExecStart=/a');
  await node.supervisor.start('a.service');
  node.processes.spawnChild('/a', '/stray');

  node.supervisor.signalAll('SIGSTOP');

  expect(node.processes.events.slice(2).sort()).toEqual(['SIGSTOP /a', 'SIGSTOP /stray']);
});

it.each([
  ['WatchdogSec=1', { code: 0 }, 'active running'],
  ['Restart=always\nRestartSec=1', { code: 1 }, 'activating auto-restart'],
])('suspends the timer of %j while the node is paused', async (lines, exit, state) => {
  await using node = serviceNode(`ExecStart=/a\n${lines}`);
  node.processes.ignoreSigterm('/a');
  await node.supervisor.start('a.service');
  if (exit.code > 0) node.processes.exit('/a', exit);
  await node.clock.advance(900);

  node.supervisor.signalAll('SIGSTOP');
  await node.clock.advance(60_000);
  node.supervisor.signalAll('SIGCONT');
  await node.clock.advance(900);

  expect(await node.subStateOf('a.service')).toBe(state);
  expect(node.processes.events.at(-1)).toBe(exit.code > 0 ? 'start /a' : 'SIGSTOP /a');
  const countBefore = node.processes.events.length;
  await node.clock.advance(200);
  const newEvents = node.processes.events.slice(countBefore);
  expect(newEvents).toEqual([exit.code > 0 ? 'start /a' : 'SIGABRT /a']);
});

it('fails a reload that exceeds TimeoutStartSec=, and keeps the service running', async () => {
  await using node = serviceNode('ExecStart=/a\nExecReload=/hangs\nTimeoutStartSec=5');
  await node.supervisor.start('a.service');

  const reload = node.supervisor.command('reload', 'a.service');
  await node.clock.advance(5_000);

  expect(node.processes.events).toEqual(['start /a', 'start /hangs', 'SIGKILL /hangs']);
  expect(await reload).toBe('failed');
  expect(node.stateOf('a.service')).toBe('active');
});

it('logs the exit status or error of a failed stop command', async () => {
  await using node = serviceNode('ExecStart=/a\nExecStop=/stop\nExecStopPost=/missing');
  node.processes.exitOnStart('/stop', { code: 3 });
  await node.supervisor.start('a.service');

  await node.supervisor.stop('a.service');

  const log = node.logOf('a.service');
  expect(log).toContain('Control process exited, code=exited, status=3/NOTIMPLEMENTED');
  expect(log).toContain('/missing does not exist on the node or on the host');
});
