// The `UnitManager` for this machine's systemd. It reads states and waits for changes on systemd's
// private socket, which needs no bus daemon and sends all signals without a subscription. Commands
// go through systemctl. So do queries while the socket is unusable, as it is for users other than root.
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { checkUnitName, isUnitName } from '../files/unit-name.js';
import { runProgram } from '../processes/run-program.js';
import type { ProgramRunner } from '../processes/run-program.js';
import { ChangeTracker, pollIntervalMs } from './change-tracker.js';
import { DbusClient } from './dbus-client.js';
import { fleetUnitDir, listUnits, systemctlUnitManager } from './systemctl.js';
import { queryStates, queryUnitList } from './systemd-queries.js';
import type { UnitManager, UnitStatus } from './unit-manager.js';

/** The pause between two comparisons, so that a burst of signals causes only a few. */
const throttleMs = 100;
const fileChangeSignals = new Set(['Reloading', 'UnitFilesChanged']);

export function localSystemdUnitManager(
  socketPath = '/run/systemd/private',
  run: ProgramRunner = runProgram,
  clock: Clock = systemClock,
): UnitManager {
  const client = new DbusClient(socketPath, clock);
  const systemctl = systemctlUnitManager(run, clock);
  const list = (): Promise<ReadonlyMap<string, string>> =>
    queryUnitList(client).catch(() => listUnits(run));
  const states: UnitManager['states'] = async (names) => {
    if (names?.length === 0) return [];
    names?.forEach(checkUnitName);
    return queryStates(client, names).catch(() => systemctl.states(names));
  };
  return {
    ...systemctl,
    states,

    async installedNames() {
      const files = existsSync(fleetUnitDir) ? await readdir(fleetUnitDir) : [];
      return files.filter((name) => isUnitName(name) && !/^[^@]*@\.\w+$/.test(name));
    },

    onChange(listener, isWanted) {
      const controller = new AbortController();
      const tracker = new ChangeTracker({ list, states }, isWanted);
      void watch(client, tracker, { clock, signal: controller.signal, listener });
      return () => controller.abort();
    },
  };
}

/**
 * Looks for changes after every signal and every lost connection. Each round reconnects, so this
 * polls for as long as the socket is unusable.
 */
async function watch(
  client: DbusClient,
  tracker: ChangeTracker,
  options: {
    readonly clock: Clock;
    readonly signal: AbortSignal;
    readonly listener: (unit: UnitStatus) => void;
  },
): Promise<void> {
  const { clock, signal, listener } = options;
  // Query stopped units again only if their files may have changed. Such a query makes systemd load and
  // drop the unit, which emits more signals, so querying after every signal would never end.
  let mayFilesDiffer = false;
  let pauseMs = throttleMs;
  let wake = (): void => undefined;
  const retry = (): void => {
    mayFilesDiffer = true;
    pauseMs = pollIntervalMs;
    wake();
  };
  const unsubscribe = client.subscribe({
    onSignal(member) {
      mayFilesDiffer ||= fileChangeSignals.has(member);
      wake();
    },
    onClose: retry,
  });
  signal.addEventListener('abort', () => wake());
  while (!signal.aborted) {
    const woken = new Promise<void>((resolve) => {
      wake = resolve;
    });
    const changes = tracker.findChanges({ mayFilesDiffer });
    mayFilesDiffer = false;
    pauseMs = throttleMs;
    await changes.then((units) => {
      for (const unit of units) if (!signal.aborted) listener(unit);
    }, retry);
    await clock.sleep(pauseMs, { signal }).catch(() => undefined);
    await woken;
  }
  unsubscribe();
}
