// A program that runs inside a container node, and checks `localUnitManager` against its systemd.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { rmSync } from 'node:fs';
import { poll, systemClock } from '@corral/kit';
import { localUnitManager, systemctlUnitManager } from '@corral/units';
import type { UnitStatus } from '@corral/units';
import { managerContractTests } from '@corral/units/testing';

const units = localUnitManager({});
const unit = 'watched@a-1.service';
const states = new Map<string, string>();
const systemctl = (...args: string[]): unknown => execFileSync('systemctl', args);
const waitForChange = (state: string): Promise<true> =>
  poll(() => states.get(unit) === state || undefined, {
    clock: systemClock,
    what: `a notification of "${state}"`,
    timeoutMs: 20_000,
  });
const inWholeSeconds = (statuses: readonly UnitStatus[]): unknown =>
  statuses.map((status) => ({ ...status, since: status.since && Math.floor(status.since / 1000) }));

for (const { check } of managerContractTests) await check(units);

await units.load(unit, '[Unit]\nDescription=Schläft\n[Service]\nExecStart=/bin/sleep 1000\n');
await units.daemonReload();
assert.deepEqual(await units.installedNames?.(), [unit]);
systemctl('start', unit);
const names = [unit, 'default.target', 'sshd.socket', 'missing.service', '-.slice'];
const expected = await systemctlUnitManager().states(names);

// The channel does not report `execFileSync`.
let spawnCount = 0;
subscribe('child_process', () => spawnCount++);
assert.deepEqual(inWholeSeconds(await units.states(names)), inWholeSeconds(expected));
const unsubscribe = units.onChange(({ name, loadState, subState }) =>
  states.set(name, `${loadState} ${subState}`),
);
await waitForChange('loaded running');
systemctl('daemon-reload');
systemctl('kill', '--signal=KILL', '--kill-whom=main', unit);
await waitForChange('loaded failed');
assert.equal(spawnCount, 0);

// This process is blocked, so the unit starts while there is no connection.
systemctl('daemon-reexec');
systemctl('start', unit);
await waitForChange('loaded running');
spawnCount = 0;
systemctl('stop', unit);
await waitForChange('loaded dead');
rmSync(`/run/fleet/units/${unit}`);
rmSync(`/run/systemd/system/${unit}`);
systemctl('daemon-reload');
await waitForChange('not-found dead');
assert.equal(spawnCount, 0);
unsubscribe();
process.stdout.write('passed\n');
