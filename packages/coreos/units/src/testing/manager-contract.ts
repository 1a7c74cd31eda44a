// Contract tests that every `UnitManager` must pass. Each one removes the units that it creates.
import assert from 'node:assert/strict';
import { poll, systemClock } from '@corral/kit';
import { formatStates } from '../manager/unit-manager.js';
import type { UnitManager, UnitStatus } from '../manager/unit-manager.js';

type ManagerContractTest = {
  readonly name: string;
  /** Rejects with an AssertionError if the manager violates the contract. */
  readonly check: (units: UnitManager) => Promise<void>;
};

const timeoutMs = 20_000;
const unit = 'corral-rule.service';
const text = '[Unit]\nDescription=Sleeps\n\n[Service]\nExecStart=/bin/sleep 1000\n';

export const managerContractTests: readonly ManagerContractTest[] = [
  {
    name: 'runs a loaded unit until it is unloaded',
    async check(units) {
      await units.load(unit, text);
      await units.daemonReload();
      await units.start(unit);
      const running = await waitForState(units, 'loaded active running');
      await units.unload(unit);
      await units.daemonReload();

      assert.equal(running.result, 'success');
      assert.ok((running.mainPid ?? 0) > 0, 'the unit has a main process');
      await waitForState(units, 'not-found inactive dead');
    },
  },
  {
    name: 'stops a unit and keeps it loaded',
    async check(units) {
      await units.load(unit, text);
      await units.daemonReload();
      await units.start(unit);
      await waitForState(units, 'loaded active running');

      await units.stop(unit);

      const stopped = await waitForState(units, 'loaded inactive dead');
      assert.equal(stopped.mainPid, undefined);
      await units.unload(unit);
      await units.daemonReload();
    },
  },
  {
    name: 'reports state changes until the listener unsubscribes',
    async check(units) {
      await units.load(unit, text);
      await units.daemonReload();
      const notifications: string[] = [];
      const waitForNotification = (state: string): Promise<true> =>
        poll(() => (notifications.at(-1) === state ? true : undefined), {
          clock: systemClock,
          what: `a notification of "${state}"`,
          timeoutMs,
        });
      const unsubscribe = units.onChange((status) => {
        if (status.name === unit) notifications.push(formatStates(status));
      });

      await units.start(unit);
      await waitForNotification('loaded active running');
      await units.stop(unit);
      await waitForNotification('loaded inactive dead');
      unsubscribe();
      const count = notifications.length;
      await units.unload(unit);
      await units.daemonReload();

      assert.equal(notifications.length, count);
    },
  },
  {
    name: 'rejects a start of a missing unit, and ignores a stop',
    async check(units) {
      await assert.rejects(units.start(unit), { code: 'E_UNIT_START' });
      await units.stop(unit);
      await units.unload(unit);
      await waitForState(units, 'not-found inactive dead');
    },
  },
  {
    name: 'rejects patterns and paths as unit names',
    async check(units) {
      for (const name of ['*.service', '../a.service', 'a', '']) {
        await assert.rejects(units.load(name, text), { code: 'E_UNIT_NAME' });
        await assert.rejects(units.unload(name), { code: 'E_UNIT_NAME' });
        await assert.rejects(units.start(name), { code: 'E_UNIT_NAME' });
        await assert.rejects(units.stop(name), { code: 'E_UNIT_NAME' });
        await assert.rejects(units.states([name]), { code: 'E_UNIT_NAME' });
      }
    },
  },
];

function waitForState(units: UnitManager, state: string): Promise<UnitStatus> {
  const attempt = async (): Promise<UnitStatus | undefined> =>
    (await units.states([unit])).find((status) => formatStates(status) === state);
  return poll(attempt, { clock: systemClock, what: `"${state}"`, timeoutMs });
}
