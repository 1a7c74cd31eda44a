import { expect, it } from 'vitest';
import { parseEntries } from '../../../../src/nodes/docker/exec/journal.js';
import {
  parseMainPid,
  parseConfigFailures,
  parseUnits,
} from '../../../../src/nodes/docker/exec/units.js';

const units = [
  'etcd2.service\tactive\trunning\tsuccess\tyes\t102',
  'skipped.service\tinactive\tdead\tsuccess\tno\t0',
  'never.service\tinactive\tdead\tsuccess\t-\t0',
  'stopped.service\tinactive\tdead\tsuccess\tyes\t0\tsimple',
  'done.service\tinactive\tdead\tsuccess\tyes\t0\toneshot',
  'broken.service\tfailed\tfailed\texit-code\tyes\t0',
  'restarting.service\tactivating\tauto-restart\texit-code\tyes\t0',
  'late.service\tactivating\tauto-restart\ttimeout\tyes\t0\tnotify\twaits for x',
  'status.service\tactive\trunning\tsuccess\tyes\t8\tnotify\thas no z yet',
  'waiting.service\tactivating\tstart\tsuccess\tyes\t7\tnotify\twaits for y',
  "!\tline 4: creating user 'x' failed: no such group",
  '',
].join('\n');

it('parses unit states and omits units that were never started', () => {
  expect(parseUnits(units)).toEqual([
    { name: 'etcd2.service', state: 'active' },
    { name: 'skipped.service', state: 'skipped', reason: 'a condition of the unit is not met' },
    { name: 'stopped.service', state: 'inactive' },
    { name: 'done.service', state: 'inactive', detail: 'done' },
    { name: 'broken.service', state: 'failed', reason: 'failed, exit-code' },
    {
      name: 'restarting.service',
      state: 'activating',
      detail: 'restarting',
      reason: 'it exited (exit-code)',
    },
    {
      name: 'late.service',
      state: 'activating',
      detail: 'restarting',
      reason: 'it exited (timeout): waits for x',
    },
    { name: 'status.service', state: 'active', reason: 'has no z yet' },
    { name: 'waiting.service', state: 'activating', reason: 'waits for y' },
  ]);
});

it('parses cloud-config failures separately from the units', () => {
  expect(parseConfigFailures(units)).toEqual(["line 4: creating user 'x' failed: no such group"]);
});

it('returns the main PID of a unit, or null if it has none', () => {
  expect(parseMainPid(units, 'etcd2.service')).toBe(102);
  expect(parseMainPid(units, 'skipped.service')).toBeNull();
  expect(parseMainPid(units, 'nosuch.service')).toBeNull();
});

it('adds a time and source prefix only to journal messages that are not JSON', () => {
  const commonFields = { __REALTIME_TIMESTAMP: '1700000000123456', SYSLOG_IDENTIFIER: 'app' };
  const entries = [
    { ...commonFields, __CURSOR: 'a', MESSAGE: '{"time":"x","msg":"structured"}', _PID: '7' },
    { ...commonFields, __CURSOR: 'b', MESSAGE: 'plain text', _PID: '7' },
    { ...commonFields, __CURSOR: 'c', MESSAGE: ['first', 'last'] },
    { ...commonFields, __CURSOR: 'd', MESSAGE: [195, 164] },
  ];

  const text = entries.map((entry) => `${JSON.stringify(entry)}\n`).join('');

  const time = '2023-11-14T22:13:20.123Z';
  expect(parseEntries(text, 'n1')).toEqual([
    { node: 'n1', time, cursor: 'a', text: '{"time":"x","msg":"structured"}' },
    { node: 'n1', time, cursor: 'b', text: `${time} app[7]: plain text` },
    { node: 'n1', time, cursor: 'c', text: `${time} app: last` },
    { node: 'n1', time, cursor: 'd', text: `${time} app: ä` },
  ]);
});

it.for([
  ['exited', 3, 'restarting'],
  ['exited', 0, undefined],
  ['created', 0, undefined],
] as const)(
  'a starting unit whose container has %s, after %i restarts, is %s',
  ([state, restarts, detail]) => {
    const lines = [
      'db.service\tactivating\tstart-pre\tsuccess\tyes\t0\tsimple\t',
      `unit-restarts db.service ${restarts} 0`,
      `unit-container db.service ${state},1,`,
    ];

    expect(parseUnits(lines.join('\n'))[0]?.detail).toBe(detail);
  },
);
