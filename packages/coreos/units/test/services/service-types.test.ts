// Readiness and main process detection for each service type, with fake processes.
import { describe, expect, it } from 'vitest';
import { serviceNode, flushPromises } from '../test-node.js';

function nodeWithService(service: string) {
  const node = serviceNode(service);
  const status = async () => (await node.supervisor.manager.states(['a.service']))[0];
  return Object.assign(node, {
    status,
    async advance(ms: number) {
      await flushPromises();
      await node.clock.advance(ms);
      await flushPromises();
    },
  });
}

describe('Type=forking', () => {
  it('treats the only remaining process as the main process', async () => {
    await using node = nodeWithService('Type=forking\nExecStart=/a\nExecReload=/reload $MAINPID');
    node.processes.forkOnStart('/a', '/daemon');
    node.processes.exitOnStart('/reload', {});

    expect(await node.supervisor.start('a.service')).toBe('done');
    const main = node.processes.pidOf('/daemon');
    expect(await node.status()).toMatchObject({ subState: 'running', mainPid: main });
    await node.supervisor.command('reload', 'a.service');
    expect(node.processes.events.at(-1)).toBe(`start /reload ${main}`);
    await node.supervisor.stop('a.service');
    expect(node.processes.events.at(-1)).toBe('SIGTERM /daemon');
  });

  it('waits for the PIDFile= that names the main process', async () => {
    await using node = nodeWithService('Type=forking\nPIDFile=%p.pid\nExecStart=/a');
    node.processes.forkOnStart('/a', '/one', '/two');

    const start = node.supervisor.start('a.service');
    await node.advance(500);
    const stateBefore = node.stateOf('a.service');
    const main = node.processes.pidOf('/two');
    node.writeFile('run/a.pid', `${main}\n`);
    await node.advance(500);

    expect(stateBefore).toBe('activating');
    expect(await start).toBe('done');
    expect((await node.status())?.mainPid).toBe(main);
  });

  it('times out and stops its processes if PIDFile= names an unrelated process', async () => {
    await using node = nodeWithService(
      'Type=forking\nPIDFile=/run/a.pid\nTimeoutStartSec=3\nExecStart=/a',
    );
    node.processes.forkOnStart('/a', '/one');
    // The test's own PID does not belong to the service, so it must be rejected.
    node.writeFile('run/a.pid', `${process.pid}\n`);

    const start = node.supervisor.start('a.service');
    await node.advance(3_000);

    expect(await start).toBe('timeout');
    expect(node.processes.events).toEqual(['start /a', 'start /one', 'SIGTERM /one']);
  });

  it('fails early if all processes exit before the PIDFile= appears', async () => {
    await using node = nodeWithService('Type=forking\nPIDFile=/run/a.pid\nExecStart=/a');
    node.processes.exitOnStart('/a', {});

    const start = node.supervisor.start('a.service');
    await node.advance(1_000);

    expect(await node.status()).toMatchObject({ activeState: 'failed', result: 'protocol' });
    expect(node.reasonOf('a.service')).toBe('it exited without creating PIDFile=/run/a.pid');
    await start;
  });

  it('stays active until all processes exit if the main one is unknown', async () => {
    await using node = nodeWithService('Type=forking\nExecStart=/a');
    node.processes.forkOnStart('/a', '/one', '/two');
    await node.supervisor.start('a.service');

    node.processes.exit('/one', {});
    await node.advance(1_000);
    const stateAfterFirstExit = node.stateOf('a.service');
    node.processes.exit('/two', {});
    await node.advance(1_000);

    expect([stateAfterFirstExit, node.stateOf('a.service')]).toEqual(['active', 'failed']);
    expect(node.reasonOf('a.service')).toBe('exited with an unknown status');
  });

  it('restarts when the main process exits', async () => {
    await using node = nodeWithService('Type=forking\nRestart=on-failure\nExecStart=/a');
    node.processes.forkOnStart('/a', '/one');
    await node.supervisor.start('a.service');

    node.processes.exit('/one', { signal: 'SIGKILL' });
    await node.advance(1_000);

    expect(node.processes.events).toEqual(['start /a', 'start /one', 'start /a', 'start /one']);
    expect(node.stateOf('a.service')).toBe('active');
  });

  it('fails if the start command fails', async () => {
    await using node = nodeWithService('Type=forking\nExecStart=/a');
    node.processes.exitOnStart('/a', { code: 2 });

    expect(await node.supervisor.start('a.service')).toBe('failed');
    expect(node.reasonOf('a.service')).toBe('/a exited with 2');
  });
});

describe('services that use sd_notify', () => {
  it('becomes active on READY=1, and reports STATUS= as the reason', async () => {
    await using node = nodeWithService('Type=notify\nExecStart=/a');

    const start = node.supervisor.start('a.service');
    await node.advance(1_000);
    node.processes.notify('/a', 'STATUS=loading');
    const stateBefore = node.stateOf('a.service');
    node.processes.notify('/a', 'READY=1\nSTATUS=serves');

    expect(await start).toBe('done');
    expect([stateBefore, node.stateOf('a.service')]).toEqual(['activating', 'active']);
    expect(node.reasonOf('a.service')).toBe('serves');
    await node.supervisor.stop('a.service');
    expect(node.processes.openSocketCount).toBe(0);
  });

  it.each([
    [60, 60],
    [1, 10],
  ])('applies EXTEND_TIMEOUT_USEC= of %i s, and times out after %i s', async (extension, limit) => {
    await using node = nodeWithService('Type=notify\nTimeoutStartSec=10\nExecStart=/a');

    const start = node.supervisor.start('a.service');
    await node.advance(0);
    node.processes.notify('/a', `EXTEND_TIMEOUT_USEC=${extension * 1_000_000}`);
    await node.advance(limit * 1_000 - 1);
    const stateBefore = node.stateOf('a.service');
    await node.advance(1);

    expect([stateBefore, await start]).toEqual(['activating', 'timeout']);
  });

  it.each([
    [{ code: 0 }, 'protocol'],
    [{ signal: 'SIGSEGV' }, 'core-dump'],
  ] as const)('fails if the process exits with %j before it is ready', async (exit, result) => {
    await using node = nodeWithService('Type=notify\nExecStart=/a');

    const start = node.supervisor.start('a.service');
    await node.advance(10);
    node.processes.exit('/a', exit);

    expect(await start).toBe('failed');
    expect((await node.status())?.result).toBe(result);
  });

  it('switches to the main process named by MAINPID=', async () => {
    await using node = nodeWithService('NotifyAccess=all\nExecStart=/a');
    await node.supervisor.start('a.service');
    node.processes.spawnChild('/a', '/other');
    const main = node.processes.pidOf('/other');

    node.processes.notify('/a', `MAINPID=${main}`);
    node.processes.exit('/a', {});
    await node.advance(1_000);

    expect(await node.status()).toMatchObject({ activeState: 'active', mainPid: main });
  });

  it('kills and restarts the service when WatchdogSec= passes without a keep-alive', async () => {
    await using node = nodeWithService(
      'WatchdogSec=5\nRestart=on-watchdog\nRestartSec=1\nExecStart=/a',
    );
    await node.supervisor.start('a.service');

    await node.advance(4_000);
    node.processes.notify('/a', 'WATCHDOG=1');
    await node.advance(4_000);
    const eventsBefore = [...node.processes.events];
    await node.advance(1_000);

    expect(node.processes.environmentOf('/a')['WATCHDOG_USEC']).toBe('5000000');
    expect(eventsBefore).toEqual(['start /a']);
    expect(node.processes.events).toEqual(['start /a', 'SIGABRT /a']);
    expect(await node.status()).toMatchObject({ subState: 'auto-restart', result: 'watchdog' });
    await node.advance(1_000);
    expect(node.stateOf('a.service')).toBe('active');
  });
});

it.each(['exec', 'idle'])(
  'makes a Type=%s service active as soon as its program runs',
  async (type) => {
    await using node = nodeWithService(`Type=${type}\nExecStart=/a`);

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(await node.status()).toMatchObject({ subState: 'running', mainPid: 1000 });
  },
);

describe('ExecCondition=', () => {
  it.each([
    [1, 'done', 'inactive', 'exec-condition'],
    [255, 'failed', 'failed', 'exit-code'],
  ])(
    "maps the condition's exit code %i to the job result %s and the state %s",
    async (code, jobResult, state, result) => {
      await using node = nodeWithService('Restart=always\nExecCondition=/ask\nExecStart=/a');
      node.processes.exitOnStart('/ask', { code });

      expect(await node.supervisor.start('a.service')).toBe(jobResult);
      expect(node.processes.events).toEqual(['start /ask']);
      expect((await node.status())?.result).toBe(result);
      if (state === 'inactive') expect(node.stateOf('a.service')).toBe(state);
    },
  );
});

describe('service termination', () => {
  it.each([
    ['', { code: 0 }, ['start /stop', 'start /after']],
    ['', { code: 1 }, ['start /after']],
    ['Type=oneshot\n', { code: 0 }, ['start /stop', 'start /after']],
  ])(
    'with the options %j, an exit with %j runs the stop commands %j',
    async (type, exit, events) => {
      await using node = nodeWithService(
        `${type}ExecStart=/a\nExecStop=/stop\nExecStopPost=/after`,
      );
      for (const path of ['/stop', '/after']) node.processes.exitOnStart(path, {});
      const start = node.supervisor.start('a.service');
      await node.advance(0);

      node.processes.exit('/a', exit);
      await node.advance(0);

      expect(await start).toBe('done');
      expect(node.processes.events).toEqual(['start /a', ...events]);
    },
  );

  it.each([
    [{ code: 3 }, 'exit-code exited 3'],
    [{ signal: 'SIGKILL' }, 'signal killed KILL'],
    [{ signal: 'SIGABRT' }, 'core-dump dumped ABRT'],
    [undefined, 'success killed TERM'],
  ] as const)('passes the exit status %j to ExecStopPost=', async (exit, expected) => {
    await using node = nodeWithService('ExecStart=/a\nExecStopPost=/after');
    node.processes.exitOnStart('/after', {});
    await node.supervisor.start('a.service');

    if (exit === undefined) await node.supervisor.stop('a.service');
    else node.processes.exit('/a', exit);
    await node.advance(0);

    const { SERVICE_RESULT, EXIT_CODE, EXIT_STATUS } = node.processes.environmentOf('/after');
    expect([SERVICE_RESULT, EXIT_CODE, EXIT_STATUS].join(' ')).toBe(expected);
  });

  it('does not restart a oneshot killed by a signal in RestartPreventExitStatus=', async () => {
    await using node = nodeWithService(
      'Type=oneshot\nRestart=on-failure\nRestartPreventExitStatus=SIGTERM\nExecStart=/a',
    );
    const start = node.supervisor.start('a.service');
    await node.advance(0);

    node.processes.exit('/a', { signal: 'SIGTERM' });

    expect(await start).toBe('failed');
    expect(node.stateOf('a.service')).toBe('failed');
  });

  it('kills and fails the service after RuntimeMaxSec=', async () => {
    await using node = nodeWithService('RuntimeMaxSec=1h\nExecStart=/a');
    await node.supervisor.start('a.service');

    await node.advance(3_600_000);

    expect(node.processes.events).toEqual(['start /a', 'SIGTERM /a']);
    expect(await node.status()).toMatchObject({ activeState: 'failed', result: 'timeout' });
    expect(node.reasonOf('a.service')).toBe('ran for 3600000 ms and was killed');
  });

  it('sends SIGHUP after SIGTERM, and FinalKillSignal= after the stop timeout', async () => {
    await using node = nodeWithService(
      'SendSIGHUP=yes\nFinalKillSignal=QUIT\nTimeoutStopSec=2\nExecStart=/a',
    );
    node.processes.ignoreSigterm('/a');
    await node.supervisor.start('a.service');

    const stop = node.supervisor.stop('a.service');
    await node.advance(2_000);
    const events = [...node.processes.events];
    await node.supervisor.killAll();
    await stop;

    expect(events.slice(0, 4)).toEqual(['start /a', 'SIGTERM /a', 'SIGHUP /a', 'SIGQUIT /a']);
  });

  it("stops processes that have left the service's process group", async () => {
    await using node = nodeWithService('ExecStart=/a\nExecStartPost=/b');
    node.processes.forkOnStart('/b', '/stray');
    await node.supervisor.start('a.service');

    await node.supervisor.stop('a.service');

    expect(node.processes.events.slice(-2).sort()).toEqual(['SIGTERM /a', 'SIGTERM /stray']);
  });
});
