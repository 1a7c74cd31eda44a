// The supervisor's implementation of `UnitManager`.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { managerContractTests } from '@corral/units/testing';
import { describe, expect, it } from 'vitest';
import { fakeNode, createTestNode, serviceNode } from '../test-node.js';

describe("the supervisor's unit manager", () => {
  it.each(managerContractTests)('$name', async ({ check }) => {
    await using node = createTestNode();

    await check(node.supervisor.manager);
  });

  it('lists all units even if some have an invalid name', async () => {
    await using node = serviceNode('ExecStart=/a');
    node.writeFile('etc/systemd/system/multi-user.target.wants/README', '');
    const { manager } = node.supervisor;

    await node.supervisor.boot([
      { command: 'start', unit: 'a.service' },
      { command: 'start', unit: 'web' },
    ]);

    expect((await manager.states()).map(({ name }) => name)).toEqual([
      'README',
      'a.service',
      'web',
    ]);
    await expect(manager.states(['web'])).rejects.toThrow('"web" is not a valid unit name');
  });

  it("reports every phase of a service's lifecycle with systemd's state names", async () => {
    await using node = fakeNode();
    const states: string[] = [];
    node.writeUnit(
      'a.service',
      '[Service]\nExecStartPre=/pre\nExecStart=/main\nExecStartPost=/post\nExecReload=/reload\n' +
        'ExecStop=/stop\nRestart=on-failure\nTimeoutStopSec=5\n',
    );
    for (const path of ['/pre', '/post', '/reload', '/stop']) node.processes.exitOnStart(path, {});
    node.processes.ignoreSigterm('/main');
    const { manager } = node.supervisor;
    const unsubscribe = manager.onChange((unit) =>
      states.push(`${unit.activeState}/${unit.subState}`),
    );

    await node.supervisor.start('a.service');
    await manager.command('reload', 'a.service');
    node.processes.exit('/main', { code: 1 });
    await node.clock.advance(100);
    await manager.stop('a.service');
    await node.clock.advance(5_000);
    unsubscribe();

    expect(states).toEqual([
      'activating/start-pre',
      'activating/start',
      'activating/start-post',
      'active/running',
      'reloading/reload',
      'active/running',
      'activating/auto-restart',
      'activating/start-pre',
      'activating/start',
      'activating/start-post',
      'active/running',
      'deactivating/stop',
      'deactivating/stop-sigterm',
      'deactivating/stop-sigkill',
      'failed/failed',
    ]);
    // `corral status` shows only the simplified states.
    expect(node.changes.map((change) => change.split(' ')[1])).toEqual([
      'activating',
      'active',
      'activating',
      'active',
      'failed',
    ]);
  });

  it("reports a failed unit's result, time and reason until reset-failed", async () => {
    await using node = fakeNode();
    node.writeUnit('a.service', '[Unit]\nDescription=Unit %n\n[Service]\nExecStart=/main\n');
    await node.supervisor.start('a.service');
    await node.clock.advance(7_000);

    node.processes.exit('/main', { code: 3 });
    await node.clock.advance(1_000);

    expect(await node.supervisor.manager.states()).toEqual([
      {
        name: 'a.service',
        loadState: 'loaded',
        activeState: 'failed',
        subState: 'failed',
        result: 'exit-code',
        reason: 'exited with 3',
        description: 'Unit a.service',
        mainPid: undefined,
        fragmentPath: '/etc/systemd/system/a.service',
        since: node.clock.wallTime() - 1_000,
      },
    ]);

    await node.supervisor.manager.command('reset-failed', 'a.service');

    expect(await node.supervisor.manager.states()).toMatchObject([
      { activeState: 'inactive', subState: 'dead', result: 'success', reason: undefined },
    ]);
  });

  it.each([
    ['none.service', undefined, 'not-found', 'Unit none.service not found.'],
    ['a.service', '', 'masked', 'Unit a.service is masked.'],
    ['a.mount', '[Mount]\n', 'bad-setting', /process nodes cannot mount/],
    ['a.service', '[Service]\nExecStart=/a\nRootImage=/x\n', 'bad-setting', /RootImage=/],
    [
      'a.service',
      '[Service]\nExecStart=/usr/bin/docker run x\n',
      'bad-setting',
      /--runtime docker/,
    ],
  ])(
    'rejects a start of %s with the text %j, whose load state is %s',
    async (name, text, loadState, message) => {
      await using node = fakeNode();
      if (text !== undefined) node.writeUnit(name, text);
      const { manager } = node.supervisor;

      await expect(manager.start(name)).rejects.toMatchObject({
        code: 'E_UNIT_START',
        message: expect.stringMatching(message) as string,
      });

      expect(await manager.states([name])).toMatchObject([{ loadState, activeState: 'inactive' }]);
    },
  );

  it('leaves a unit with an unmet condition inactive without an error, as systemd does', async () => {
    await using node = fakeNode();
    node.writeUnit('a.service', '[Unit]\nConditionPathExists=/none\n[Service]\nExecStart=/a\n');
    const { manager } = node.supervisor;

    await manager.start('a.service');

    const [unit, target] = await manager.states(['a.service', 'multi-user.target']);
    expect(unit).toMatchObject({ loadState: 'loaded', activeState: 'inactive' });
    expect(unit?.reason).toContain('/none is not there');
    expect(target).toMatchObject({ loadState: 'loaded', activeState: 'active' });
  });

  it('leaves no file or link behind after an unload or a failed load', async () => {
    await using node = fakeNode();
    const { manager } = node.supervisor;
    const text =
      '[Service]\nExecStart=/a\n[Install]\nWantedBy=multi-user.target\nAlias=b.service\n';

    await manager.load('a.service', text);
    const links = readdirSync(join(node.path, 'run/systemd/system'));
    await expect(manager.load('bad.service', '[Serv\n')).rejects.toMatchObject({
      code: 'E_UNIT_FILE',
    });
    await manager.unload('a.service');

    expect(links).toEqual(['b.service', 'multi-user.target.wants']);
    const remaining = readdirSync(join(node.path, 'run'), { recursive: true, withFileTypes: true });
    expect(remaining.filter((entry) => !entry.isDirectory())).toEqual([]);
    expect(node.supervisor.units()).toEqual([]);
  });
});
