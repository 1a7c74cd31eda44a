// The supervisor, with fake processes and a manual clock.
import { describe, expect, it } from 'vitest';
import { fakeNode, serviceNode, flushPromises } from '../test-node.js';

describe('starting a service', () => {
  it('runs ExecStartPre, ExecStart and ExecStartPost in order', async () => {
    await using node = serviceNode(
      'ExecStartPre=/pre 1\nExecStartPre=-/bad\nExecStart=/main %p ${V}\nExecStartPost=/post $MAINPID\nEnvironment=V=v',
    );
    for (const path of ['/pre', '/post']) node.processes.exitOnStart(path, {});
    node.processes.exitOnStart('/bad', { code: 1 });

    const result = await node.supervisor.start('a.service');

    expect(result).toBe('done');
    expect(node.processes.events).toEqual([
      'start /pre 1',
      'start /bad',
      'start /main a v',
      'start /post 1002',
    ]);
    expect(node.processes.environmentOf('/post')['MAINPID']).toBe('1002');
    expect(node.changes).toEqual(['a.service activating', 'a.service active']);
  });

  it('runs only ExecStopPost after ExecStartPre fails', async () => {
    await using node = serviceNode('ExecStartPre=/pre\nExecStart=/main\nExecStopPost=/after');
    node.processes.exitOnStart('/pre', { code: 3 });
    node.processes.exitOnStart('/after', {});

    const result = await node.supervisor.start('a.service');
    await flushPromises();

    expect(result).toBe('failed');
    expect(node.processes.events).toEqual(['start /pre', 'start /after']);
    expect(node.processes.environmentOf('/after')['SERVICE_RESULT']).toBe('exit-code');
    expect(node.reasonOf('a.service')).toBe('/pre exited with 3');
  });

  it('times out after TimeoutStartSec, even in ExecStartPre', async () => {
    await using node = serviceNode('ExecStartPre=/hangs\nExecStart=/main\nTimeoutStartSec=7');

    const start = node.supervisor.start('a.service');
    await node.clock.advance(6_999);
    const eventsBefore = [...node.processes.events];
    await node.clock.advance(1);

    expect(eventsBefore).toEqual(['start /hangs']);
    expect(await start).toBe('timeout');
    expect(node.processes.events).toEqual(['start /hangs', 'SIGTERM /hangs']);
    expect(node.stateOf('a.service')).toBe('failed');
  });

  it('keeps a Corral server in the activating state until it reports READY=1', async () => {
    await using node = serviceNode('Type=notify\nExecStart=/corral/server');

    const start = node.supervisor.start('a.service');
    await flushPromises();
    const stateBefore = node.stateOf('a.service');
    node.processes.signalReady('/corral/server');

    expect(await start).toBe('done');
    expect([stateBefore, node.stateOf('a.service')]).toEqual(['activating', 'active']);
    expect(node.processes.environmentOf('/corral/server')['CORRAL_HELD_PIPE']).toBe('3');
  });

  it('merges two concurrent starts into one', async () => {
    await using node = serviceNode('ExecStart=/main');

    const results = await Promise.all([1, 2].map(() => node.supervisor.start('a.service')));

    expect(results).toEqual(['done', 'done']);
    expect(node.processes.events).toEqual(['start /main']);
  });

  it("runs a oneshot's commands in order, and stays active only with RemainAfterExit=", async () => {
    await using node = serviceNode('Type=oneshot\nExecStart=/one ; /two\nExecStart=/three');
    node.writeUnit(
      'b.service',
      '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/one\nExecStop=/stop\n',
    );
    for (const path of ['/one', '/two', '/three', '/stop']) node.processes.exitOnStart(path, {});

    await node.supervisor.start('a.service');
    await node.supervisor.start('b.service');
    const states = [node.stateOf('a.service'), node.stateOf('b.service')];
    const details = [node.detailOf('a.service'), node.detailOf('b.service')];
    await node.supervisor.stop('b.service');

    expect(states).toEqual(['inactive', 'active']);
    expect(details).toEqual(['done', undefined]);
    expect([node.stateOf('b.service'), node.detailOf('b.service')]).toEqual([
      'inactive',
      undefined,
    ]);
    expect(node.processes.events).toEqual([
      'start /one',
      'start /two',
      'start /three',
      'start /one',
      'start /stop',
    ]);
  });

  it.each([
    [
      '[Service]\nExecStart=/missing\n',
      '/missing cannot be run: /missing does not exist on the node or on the host',
    ],
    [
      '[Service]\nExecStart=/a\nEnvironmentFile=/etc/none\n',
      'EnvironmentFile=/etc/none does not exist',
    ],
    ['[Service]\nExecStart=/a\nWorkingDirectory=/none\n', 'WorkingDirectory=/none does not exist'],
    ['[Service]\nExecStart=/a %z\n', 'unknown specifier %z'],
    [
      '[Service\nExecStart=/a\n',
      '/etc/systemd/system/a.service:1: "[Service" is not a valid [Section] header',
    ],
    [
      '[service]\nExecStart=/a\n',
      'nothing to start. /etc/systemd/system/a.service:2: [service] and all its options are ignored: it should be [Service]',
    ],
  ])('fails with an explanation for the unit file %j', async (text, reason) => {
    await using node = fakeNode({ 'a.service': text });

    expect(await node.supervisor.start('a.service')).toBe('failed');
    expect(node.reasonOf('a.service')).toContain(reason);
    expect(node.stateOf('a.service')).toBe('failed');
  });
});

describe('a service that exits', () => {
  it('restarts after RestartSec according to Restart=', async () => {
    await using node = serviceNode('ExecStart=/main\nRestart=on-failure\nRestartSec=2');
    await node.supervisor.start('a.service');

    node.processes.exit('/main', { code: 1 });
    await flushPromises();
    const [reason, detail] = [node.reasonOf('a.service'), node.detailOf('a.service')];
    await node.clock.advance(1_999);
    const eventCountBefore = node.processes.events.length;
    await node.clock.advance(1);
    await flushPromises();

    expect([reason, detail]).toEqual(['exited with 1; restarts in 2000 ms', 'restarting']);
    expect([eventCountBefore, node.processes.events.length]).toEqual([1, 2]);
    expect([node.stateOf('a.service'), node.detailOf('a.service')]).toEqual(['active', undefined]);
  });

  it('hits the start limit after repeated exits, which also blocks a manual start', async () => {
    await using node = serviceNode('ExecStart=/main\nRestart=always');
    node.processes.exitOnStart('/main', { code: 3 });

    await node.supervisor.start('a.service');
    await node.clock.advance(5_000);
    const reason = node.reasonOf('a.service');
    const manualResult = await node.supervisor.start('a.service');
    await node.clock.advance(10_000);
    node.processes.exitOnStart('/main', { signal: 'SIGTERM' });

    expect(node.processes.events).toHaveLength(5);
    expect(reason).toBe('exited with 3; started too often (start limit hit)');
    expect(manualResult).toBe('failed');
    expect(node.stateOf('a.service')).toBe('failed');
  });

  it('can start again after reset-failed clears the start limit', async () => {
    await using node = serviceNode('ExecStart=/main\nRestart=always');
    node.processes.exitOnStart('/main', { code: 3 });
    await node.supervisor.start('a.service');
    await node.clock.advance(5_000);

    node.supervisor.resetFailed('a.service');
    await node.supervisor.start('a.service');

    expect(node.processes.events).toHaveLength(6);
    expect(node.reasonOf('a.service')).toBe('exited with 3; restarts in 100 ms');
  });

  it('gets a fresh start limit after the node is killed', async () => {
    await using node = serviceNode('ExecStart=/main');

    const results: string[] = [];
    for (let boot = 0; boot < 7; boot += 1) {
      results.push(await node.supervisor.start('a.service'));
      await node.supervisor.killAll();
    }

    expect(results).toEqual(Array.from({ length: 7 }, () => 'done'));
  });

  it.each([
    ['', { code: 0 }, 'inactive'],
    ['', { signal: 'SIGTERM' as const }, 'inactive'],
    ['', { signal: 'SIGKILL' as const }, 'failed'],
    ['', { code: 5 }, 'failed'],
    ['RemainAfterExit=yes', { code: 0 }, 'active'],
  ])('with the option %j, after the exit %j, becomes %s', async (extraOption, exit, state) => {
    await using node = serviceNode(`ExecStart=/main\n${extraOption}`);
    await node.supervisor.start('a.service');

    node.processes.exit('/main', exit);
    await flushPromises();

    expect(node.stateOf('a.service')).toBe(state);
  });
});

describe('stopping a service', () => {
  it('runs ExecStop, KillSignal, SIGKILL after the timeout, and ExecStopPost in order', async () => {
    await using node = serviceNode(
      'ExecStart=/main\nExecStop=/stop\nExecStopPost=/after\nKillSignal=SIGINT\nTimeoutStopSec=5',
    );
    for (const path of ['/stop', '/after']) node.processes.exitOnStart(path, {});
    node.processes.ignoreSigterm('/main');
    await node.supervisor.start('a.service');

    const stop = node.supervisor.stop('a.service');
    await node.clock.advance(4_999);
    const eventsBefore = [...node.processes.events];
    await node.clock.advance(1_000);
    await stop;

    expect(eventsBefore).toEqual(['start /main', 'start /stop', 'SIGINT /main']);
    expect(node.processes.events.slice(3)).toEqual(['SIGKILL /main', 'start /after']);
    expect(node.stateOf('a.service')).toBe('failed');
    expect(node.reasonOf('a.service')).toContain('TimeoutStopSec=');
  });

  it('cancels a start in progress', async () => {
    await using node = serviceNode('ExecStartPre=/hangs\nExecStart=/main\nRestart=always');

    const start = node.supervisor.start('a.service');
    await flushPromises();
    await node.supervisor.stop('a.service');
    await node.clock.advance(60_000);

    expect(await start).toBe('canceled');
    expect(node.processes.events).toEqual(['start /hangs', 'SIGTERM /hangs']);
    expect(node.stateOf('a.service')).toBe('inactive');
  });

  it('makes a new start wait until the stop has finished', async () => {
    await using node = serviceNode('ExecStart=/main\nTimeoutStopSec=5');
    node.processes.ignoreSigterm('/main');
    await node.supervisor.start('a.service');

    const stop = node.supervisor.stop('a.service');
    const start = node.supervisor.start('a.service');
    await node.clock.advance(4_999);
    const eventsBefore = [...node.processes.events];
    await node.clock.advance(1_000);
    await stop;

    expect(eventsBefore).toEqual(['start /main', 'SIGTERM /main']);
    expect(await start).toBe('done');
    expect(node.processes.events.slice(2)).toEqual(['SIGKILL /main', 'start /main']);
    expect(node.stateOf('a.service')).toBe('active');
  });

  it('cancels a scheduled restart', async () => {
    await using node = serviceNode('ExecStart=/main\nRestart=always');
    await node.supervisor.start('a.service');
    node.processes.exit('/main', { code: 1 });
    await flushPromises();

    await node.supervisor.stop('a.service');
    await node.clock.advance(60_000);

    expect(node.processes.events).toEqual(['start /main']);
  });

  it("waits for each unit's own timeout in stopAll, and returns the units it killed", async () => {
    await using node = serviceNode('ExecStart=/main\nTimeoutStopSec=200');
    node.writeFile('etc/systemd/system/b.service', '[Service]\nExecStart=/other\nKillMode=mixed\n');
    node.processes.ignoreSigterm('/main');
    await node.supervisor.start('a.service');
    await node.supervisor.start('b.service');

    const stop = node.supervisor.stopAll();
    await node.clock.advance(199_000);
    const whileStopping = {
      events: [...node.processes.events],
      stopping: node.supervisor.stopping,
    };
    await node.clock.advance(2_000);

    expect(whileStopping.events.filter((event) => event === 'SIGKILL /main')).toEqual([]);
    expect(whileStopping.stopping).toEqual(['a.service']);
    expect(await stop).toEqual(['a.service']);
  });

  it('leaves the process running with KillMode=none, until stopAll kills it', async () => {
    await using node = serviceNode('ExecStart=/main\nKillMode=none');
    await node.supervisor.start('a.service');

    await node.supervisor.stop('a.service');
    const eventsBefore = [...node.processes.events];
    await node.supervisor.stopAll();

    expect(eventsBefore).toEqual(['start /main']);
    expect(node.processes.events).toEqual(['start /main', 'SIGKILL /main']);
  });
});

describe('units that cannot run on a process node', () => {
  it.each([
    ['docker.service', '', 'process nodes have no Docker daemon'],
    ['docker-tcp.socket', '[Socket]\nListenStream=1\n', 'process nodes have no Docker daemon'],
    ['a.mount', '[Mount]\nWhat=/dev/sda\n', 'process nodes cannot mount file systems'],
    ['a.service', '', 'it is masked'],
    ['none.service', undefined, 'unit none.service not found on this node'],
    [
      'a.service',
      '[Service]\nExecStart=/a\nBusName=x\n',
      '/etc/systemd/system/a.service:3: [Service] BusName=x',
    ],
    [
      'a.service',
      '[Service]\nExecStart=/a\nRootImage=/x\n',
      '/etc/systemd/system/a.service:3: [Service] RootImage=',
    ],
    [
      'a.service',
      '[Unit]\nConditionPathExists=/usr/bin/fleetd\n[Service]\nExecStart=/a\n',
      '/usr/bin/fleetd is not there',
    ],
    ['a.service', '[Unit]\nConditionPathExists=!/etc\n[Service]\nExecStart=/a\n', '/etc is there'],
    ['a.service', '[Unit]\nConditionHost=n2\n[Service]\nExecStart=/a\n', 'the host name is not n2'],
    [
      'a.service',
      '[Unit]\nConditionPathExists=|/x\nConditionPathExists=|/y\n[Service]\nExecStart=/a\n',
      '/x is not there',
    ],
    [
      'a.service',
      '[Unit]\nRequires=docker.service\n[Service]\nExecStart=/a\n',
      'it needs docker.service, which is skipped',
    ],
  ])('skips %s with the text %j, and reports why', async (name, text, reason) => {
    await using node = fakeNode();
    node.writeFile('etc/here', '');
    if (text !== undefined) node.writeUnit(name, text);

    expect(await node.supervisor.start(name)).toBe('skipped');
    expect(node.reasonOf(name)).toContain(reason);
    expect(node.stateOf(name)).toBe('skipped');
    expect(node.processes.events).toEqual([]);
  });

  it('fails a unit with an unmet assertion instead of skipping it', async () => {
    await using node = fakeNode();
    node.writeUnit('a.service', '[Unit]\nAssertPathExists=/x\n[Service]\nExecStart=/a\n');

    expect(await node.supervisor.start('a.service')).toBe('failed');
  });
});
