// Tests how systemd's unit states map to the three reported states: active, skipped and failed.
import { expect, it } from 'vitest';
import type { NodeUnitInfo } from '../../../src/model/runtime/runtime.js';
import { toUnitStatus } from '../../../src/model/status/unit-status.js';

const toStatusTuple = (info: Omit<NodeUnitInfo, 'name'>): readonly (string | undefined)[] => {
  const { name, state, reason } = toUnitStatus({ name: 'a.service', ...info });
  return [name, state, reason];
};

it.each<[string, Omit<NodeUnitInfo, 'name'>, string, string | undefined]>([
  ['that is running', { state: 'active' }, 'active', undefined],
  [
    'that is running with an ignored directive',
    { state: 'active', reason: 'User= ignored' },
    'active',
    'User= ignored',
  ],
  ['that is reloading', { state: 'reloading' }, 'active', 'reloading'],
  ['that has completed', { state: 'inactive', detail: 'done' }, 'active', 'completed'],
  ['that was stopped', { state: 'inactive' }, 'skipped', 'stopped'],
  [
    'that exited by itself',
    { state: 'inactive', reason: 'exited with 0' },
    'skipped',
    'exited with 0',
  ],
  ['that is starting', { state: 'activating' }, 'skipped', 'starting'],
  [
    'that is starting with a status message',
    { state: 'activating', reason: 'no configuration yet' },
    'skipped',
    'starting: no configuration yet',
  ],
  [
    'in a restart loop',
    { state: 'activating', detail: 'restarting', reason: 'exited with 1; restarts in 100 ms' },
    'failed',
    'exited with 1; restarts in 100 ms',
  ],
  ['that is stopping', { state: 'deactivating' }, 'skipped', 'stopping'],
  ['that failed', { state: 'failed', reason: 'exited with 1' }, 'failed', 'exited with 1'],
  ['that failed without a reason', { state: 'failed' }, 'failed', 'it failed'],
  ['that cannot run here', { state: 'skipped', reason: 'masked' }, 'skipped', 'masked'],
  ['in an unknown state', { state: 'maintenance' }, 'skipped', 'maintenance'],
])('maps the state of a unit %s', (_label, info, state, reason) => {
  expect(toStatusTuple(info)).toEqual(['a.service', state, reason]);
});

it('includes unit file warnings in the status', () => {
  const warnings = ['/a.service:3: Foo= is ignored'];

  expect(toUnitStatus({ name: 'a.service', state: 'active', warnings })).toEqual({
    name: 'a.service',
    state: 'active',
    warnings,
  });
});
