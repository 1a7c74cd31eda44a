import { expect, it } from 'vitest';
import { UserUnitTracker } from '../../../src/daemon/controller/user-unit-tracker.js';
import { parseUnits } from '../../../src/nodes/docker/exec/units.js';
import { nodeStatus } from '../../support/node-status.js';

const members = ['n1', 'n2', 'n3'].map((name) =>
  nodeStatus(name, {
    raft: { role: name === 'n1' ? 'leader' : 'follower', term: 1, commit: 1, applied: 1 },
    faults: name === 'n3' ? ['cut:n3>n1'] : [],
  }),
);
const running = 'db.service\tactive\trunning\tsuccess\tyes\t7\tsimple\t\n';
const restarting = 'db.service\tactivating\tauto-restart\tsignal\tyes\t0\tsimple\t\n';
const up = (restarts: number, seconds: number) =>
  `${running}unit-restarts db.service ${restarts} 7\nunit-uptime db.service ${seconds}\n`;
const down = (restarts: number) => `${restarting}unit-restarts db.service ${restarts} 0\n`;

function observe(report: string, faults: readonly string[] = [], tracker = new UserUnitTracker()) {
  const worker = nodeStatus('w1', { role: 'worker', raft: null, faults });
  return tracker.addUserUnits(worker, parseUnits(report), { nodes: [...members, worker] })
    .userUnits;
}

it('names a restart loop from the third exit until the unit stays up', () => {
  const tracker = new UserUnitTracker();
  const findProblems = (...reports: readonly string[]) =>
    reports.flatMap((report) => observe(report, [], tracker)?.[0]?.problem ?? []);

  expect(findProblems(down(0), up(1, 0), down(1), up(2, 0))).toEqual([]);
  expect(findProblems(down(2), up(3, 0), up(9, 29))).toEqual(Array(3).fill('restart-loop'));
  expect(findProblems(up(9, 30), down(9), up(10, 0))).toEqual([]);
  expect(findProblems(up(3, 0)), 'after a reboot').toEqual(['restart-loop']);
});

it("reads the report of an older image, and omits the stack's units", () => {
  expect(observe(running)).toEqual([{ name: 'db.service', state: 'running' }]);
  expect(observe(restarting)?.[0]?.problem).toBe('failed');
  expect(observe(running.replace('running', 'exited'))?.[0]?.state).toBe('completed');
  expect(observe(running.replace('db', 'fleet'))).toBeUndefined();
});

it('names a global unit on a worker that reaches no member of the majority', () => {
  const globalUnit = `${running}unit-global db.service true\n`;
  const cuts = ['cut:w1>n1', 'cut:n2>w1'];

  expect(observe(globalUnit, cuts)?.[0]?.problem).toBe('cut-off');
  expect(observe(globalUnit, ['cut:w1>n1'])?.[0]?.problem).toBeUndefined();
  expect(observe(running, cuts)?.[0]?.problem).toBeUndefined();
});

it('shows a paused unit as paused, although systemd does not', () => {
  expect(observe(running, ['pause:db.service'])?.[0]?.state).toBe('paused');
});
