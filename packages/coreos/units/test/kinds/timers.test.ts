// Timer units, on a manual clock that starts at Sun 2020-09-13 12:26:40 UTC.
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runSystemctl } from '../../src/programs/systemctl/run.js';
import { fakeNode } from '../test-node.js';

/**
 * Creates a node with an a.timer whose [Timer] section has `lines`. By default, the a.service that
 * it triggers exits immediately.
 */
function nodeWithTimer(lines: string, service = 'Type=oneshot') {
  const node = fakeNode();
  const { processes } = node;
  node.writeUnit('a.service', `[Service]\nExecStart=/a\n${service}\n`);
  node.writeUnit('a.timer', `[Timer]\n${lines}\n[Install]\nWantedBy=timers.target\n`);
  if (service === 'Type=oneshot') processes.exitOnStart('/a', {});
  return Object.assign(node, {
    startCount: () => processes.events.filter((event) => event === 'start /a').length,
    timerState: () => node.subStateOf('a.timer'),
  });
}

const minute = 60_000;
const hour = 60 * minute;

describe('timer units', () => {
  it.each([
    [
      'at the times of its calendar expression',
      'OnCalendar=*:0/15',
      [4 * minute, 19 * minute, 34 * minute],
    ],
    [
      'at the times of several calendar expressions',
      'OnCalendar=13:00\nOnCalendar=12:30',
      [4 * minute, 34 * minute],
    ],
    ["once, relative to the timer's activation", 'OnActiveSec=1min 30s', [2 * minute]],
    [
      'once each for OnBootSec= and OnStartupSec=',
      'OnBootSec=2min\nOnStartupSec=5min',
      [2 * minute, 5 * minute],
    ],
    [
      'repeatedly, relative to its last start',
      'OnActiveSec=1min\nOnUnitActiveSec=10min',
      [minute, 11 * minute, 21 * minute],
    ],
    [
      'repeatedly, relative to its last exit',
      'OnActiveSec=1min\nOnUnitInactiveSec=2min',
      [minute, 3 * minute, 5 * minute],
    ],
    [
      'only at the times set after an empty assignment resets the list',
      'OnCalendar=*:0/15\nOnActiveSec=\nOnBootSec=1h',
      [hour],
    ],
  ])('starts the service %s', async (_, lines, times) => {
    await using node = nodeWithTimer(lines);
    await node.supervisor.manager.enable('a.timer', { runtime: false });
    await node.supervisor.boot();

    const startTimes: number[] = [];
    for (let time = 0; time <= times.at(-1)!; time += minute) {
      if (node.startCount() > startTimes.length) startTimes.push(time);
      if (time < times.at(-1)!) await node.clock.advance(minute);
    }

    expect(startTimes).toEqual(times);
  });

  it("uses the node's time zone", async () => {
    await using node = nodeWithTimer('OnCalendar=15:00');
    node.writeFile('etc/hostname', '');
    symlinkSync('../usr/share/zoneinfo/Europe/Berlin', join(node.path, 'etc/localtime'));
    await node.supervisor.start('a.timer');

    await node.clock.advance(33 * minute);
    expect(node.startCount()).toBe(0);
    await node.clock.advance(minute);
    expect(node.startCount()).toBe(1);
  });

  it('notices within a minute that the wall clock was set forward', async () => {
    await using node = nodeWithTimer('OnCalendar=20:00');
    await node.supervisor.start('a.timer');

    node.clock.stepWallTime(8 * hour);
    await node.clock.advance(minute);

    expect(node.startCount()).toBe(1);
  });

  it('adds the same random delay to every elapse with FixedRandomDelay=', async () => {
    await using node = nodeWithTimer(
      'OnCalendar=hourly\nRandomizedDelaySec=30min\nFixedRandomDelay=yes\nAccuracySec=1s',
    );
    const { manager } = node.supervisor;
    await node.supervisor.start('a.timer');
    const delays: number[] = [];
    for (let i = 0; i < 3; i += 1) {
      delays.push((await manager.states(['a.timer']))[0]!.trigger!.next! % hour);
      await node.clock.advance(hour);
    }

    expect(delays[0]).toBeGreaterThan(0);
    expect(delays[0]).toBeLessThan(30 * minute);
    expect(new Set(delays).size).toBe(1);
  });

  it('postpones an elapse until the running service has exited', async () => {
    await using node = nodeWithTimer('OnCalendar=*:0/15', '');
    await node.supervisor.start('a.timer');

    await node.clock.advance(hour);
    expect(node.startCount()).toBe(1);
    expect(await node.timerState()).toBe('active running');
    node.processes.exit('/a', {});
    await node.clock.advance(1);

    expect(node.startCount()).toBe(2);
  });

  it('fires a Persistent= timer at boot if it was due while the node was down', async () => {
    await using node = nodeWithTimer('OnCalendar=daily\nPersistent=yes');
    await node.supervisor.manager.enable('a.timer', { runtime: false });
    await node.supervisor.boot();
    await node.supervisor.stopAll();
    await node.clock.advance(36 * hour);
    expect(node.startCount()).toBe(0);

    await node.supervisor.boot();
    await node.clock.advance(1);
    expect(node.startCount()).toBe(1);
    await node.clock.advance(6 * hour);
    expect(node.startCount()).toBe(1);
  });

  it('does not elapse while the node is paused, and catches up once on resume', async () => {
    await using node = nodeWithTimer('OnCalendar=minutely');
    await node.supervisor.start('a.timer');

    node.supervisor.signalAll('SIGSTOP');
    await node.clock.advance(hour);
    expect(node.startCount()).toBe(0);
    node.supervisor.signalAll('SIGCONT');
    await node.clock.advance(1);

    expect(node.startCount()).toBe(1);
  });
});

describe('a timer with no next elapse', () => {
  it('schedules OnUnitActiveSec= only after the service is first started manually', async () => {
    await using node = nodeWithTimer('OnUnitActiveSec=45');
    await node.supervisor.start('a.timer');
    await node.clock.advance(hour);
    expect(await node.timerState()).toBe('active elapsed');
    expect(node.reasonOf('a.timer')).toBe('relative to the first start of a.service');

    await node.supervisor.start('a.service');
    await node.clock.advance(45_000);

    expect(node.startCount()).toBe(2);
    expect(node.reasonOf('a.timer')).toBeUndefined();
  });

  it.each([
    ['yes', 'active elapsed'],
    ['no', 'inactive dead'],
  ])('with RemainAfterElapse=%s becomes %s', async (value, state) => {
    await using node = nodeWithTimer(`OnActiveSec=1\nRemainAfterElapse=${value}`);
    await node.supervisor.start('a.timer');

    await node.clock.advance(2_000);

    expect(node.startCount()).toBe(1);
    expect(await node.timerState()).toBe(state);
  });
});

it('cancels the pending elapse when the timer unit is stopped', async () => {
  await using node = nodeWithTimer('OnCalendar=minutely');
  await node.supervisor.start('a.timer');

  await node.supervisor.stop('a.timer');
  await node.supervisor.start('a.service');
  await node.clock.advance(hour);

  expect(node.startCount()).toBe(1);
  expect(node.clock.pendingTimers).toBe(0);
});

it('starts a service that the timer refers to by an alias', async () => {
  await using node = nodeWithTimer(
    'OnActiveSec=1\nUnit=other.service',
    '[Install]\nAlias=other.service',
  );
  await node.supervisor.enable('a.service', { runtime: false });
  await node.supervisor.start('a.timer');

  await node.clock.advance(1_000);

  expect(node.startCount()).toBe(1);
  expect(await node.timerState()).toBe('active running');
});

it.each([
  ['', 'a.timer never elapses: it needs OnCalendar=, OnActiveSec= or another time'],
  ['OnCalendar=dayly', 'a.timer never elapses: it needs OnCalendar=, OnActiveSec= or another time'],
  ['OnActiveSec=1\nUnit=none.service', 'Unit none.service not found.'],
  [
    'OnActiveSec=1\nUnit=b.service',
    'it needs b.service, which failed: b.service has no ExecStart=',
  ],
])('fails to start a timer with the options %j', async (lines, reason) => {
  await using node = nodeWithTimer(lines);
  node.writeUnit('b.service', '[Service]\n');

  expect(await node.supervisor.start('a.timer')).toBe('failed');
  expect(node.reasonOf('a.timer')).toContain(reason);
});

it('warns about ignored timer options with their line numbers', async () => {
  await using node = nodeWithTimer(
    'OnActiveSec=1\nOnCalendar=dayly\nUnit=b.timer\nExecStart=/x\nOnClander=x',
  );
  await node.supervisor.start('a.timer');

  const { warnings } = node.supervisor.units().find(({ name }) => name === 'a.timer')!;
  const file = '/etc/systemd/system/a.timer';
  expect(warnings).toEqual([
    `${file}:5: ExecStart= in [Timer] is ignored: there is no such option here`,
    `${file}:6: OnClander= in [Timer] is ignored: there is no such option here`,
    `${file}:3: OnCalendar=dayly is ignored: expected a time such as daily or Mon..Fri 8:00`,
    `${file}:4: Unit=b.timer is ignored: a timer cannot start another timer. It starts a.service instead`,
  ]);
});

it('shows timers in systemctl list-timers, status and show', async () => {
  await using node = nodeWithTimer('OnCalendar=hourly');
  node.writeUnit('b.timer', '[Timer]\nOnUnitActiveSec=1h\nUnit=b.service\n');
  node.writeUnit('b.service', '[Service]\nExecStart=/b\n');
  const systemctl = async (line: string): Promise<string> => {
    let output = '';
    const stdout = (text: string): void => void (output += text);
    const { control, clock } = node;
    const context = { control, hostname: 'n1', clock, stdout, stderr: stdout };
    await runSystemctl(line.split(' '), context);
    return output;
  };

  await systemctl('start a.timer b.timer');
  await node.clock.advance(34 * minute);

  expect(await systemctl('list-timers')).toBe(
    'NEXT                        LEFT       LAST                        PASSED  UNIT    ACTIVATES\n' +
      'Sun 2020-09-13 14:00:00 UTC 59min left Sun 2020-09-13 13:00:00 UTC 40s ago a.timer a.service\n' +
      '-                           -          -                           -       b.timer b.service\n' +
      '\n2 timers listed.\nPass --all to see loaded but inactive timers, too.\n',
  );
  expect(await systemctl('status a.timer')).toContain(
    '     Active: active (waiting) since Sun 2020-09-13 12:26:40 UTC; 34min ago\n' +
      '    Trigger: Sun 2020-09-13 14:00:00 UTC; 59min left\n' +
      '   Triggers: ● a.service\n',
  );
  expect(await systemctl('status a.service')).toContain('TriggeredBy: ● a.timer\n');
  expect(await systemctl('show a.timer --property=Triggers,NextElapseUSecRealtime')).toBe(
    'NextElapseUSecRealtime=Sun 2020-09-13 14:00:00 UTC\nTriggers=a.service\n',
  );
});
