// Tests the unit status shown to users, which is derived from fleet's registry and the node states.
import { parseUnitText, readRequirements, unitFile } from '@corral/fleet';
import type { Job, Snapshot, TargetState } from '@corral/fleet';
import { describe, expect, it } from 'vitest';
import { describeUnit, fleetStatus, isInState } from '../../../src/client/fleet/units.js';
import type { FleetNode, FleetUnit } from '../../../src/client/fleet/units.js';

const idOf = (node: string): string => `${node}${'0'.repeat(30)}`;
const nodes: readonly FleetNode[] = ['n1', 'w1'].map((name) => {
  return { name, machineId: idOf(name), state: 'running' };
});

function snapshotOf(target: string | undefined, text = '', more: Partial<Job> = {}): Snapshot {
  const name = 'web.service';
  const file = unitFile(parseUnitText(`[Service]\nExecStart=/bin/a\n[X-Fleet]\n${text}`));
  const job: Job = {
    name,
    file,
    requirements: readRequirements(name, file.options),
    targetState: 'launched',
    target,
    launchedOn: target,
    startRequest: undefined,
    ...more,
  };
  const machines = nodes.map(({ machineId: id }) => {
    const about = { publicIp: '', metadata: new Map(), isEngineDisabled: false, version: '' };
    return [id, { id, ...about }] as const;
  });
  const reported = target === undefined ? [] : [target];
  const states = reported.map((machineId) => {
    const words = { loadState: 'loaded', activeState: 'active', subState: 'running', hash: '' };
    return [machineId, { unit: name, machineId, ...words }] as const;
  });
  return {
    machines: new Map(machines),
    jobs: new Map([[name, job]]),
    index: 1,
    lease: undefined,
    states: new Map([[name, new Map(states)]]),
  };
}

function unitIn(snapshot: Snapshot, on = nodes): FleetUnit {
  const [unit] = fleetStatus(snapshot, on).units;
  if (unit === undefined) throw new Error('there is no unit');
  return unit;
}

describe('fleet unit status', () => {
  it('places a unit on the node with the matching machine ID', () => {
    const unit = unitIn(snapshotOf(idOf('w1')));

    expect(unit).toEqual({
      name: 'web.service',
      wanted: 'launched',
      places: [{ node: 'w1', active: 'active', sub: 'running' }],
    });
    expect(describeUnit(unit)).toBe('web.service is active (running) on w1');
  });

  it('does not place a unit on a killed node, despite the registry', () => {
    const killed = nodes.map((node) =>
      node.name === 'w1' ? { ...node, state: 'killed' as const } : node,
    );

    const unit = unitIn(snapshotOf(idOf('w1')), killed);

    expect(isInState(unit, 'running')).toBe(false);
    expect(describeUnit(unit)).toBe(
      'web.service is not on any node: its node w1 is killed. fleet will reschedule it once it detects this',
    );
    expect(fleetStatus(snapshotOf(undefined), killed).nodes).toEqual(['n1']);
  });

  it('explains for each node why a unit cannot be scheduled', () => {
    const { why } = unitIn(snapshotOf(undefined, 'MachineMetadata=disk=ssd\n'));

    expect(why).toMatch(/^no machine can run it\. n1, w1: MachineMetadata= requires disk=ssd/);
  });

  it.each<[TargetState, string | undefined, string, boolean]>([
    ['launched', 'w1', 'running', true],
    ['launched', 'w1', 'active', true],
    ['launched', 'w1', 'failed', false],
    ['launched', undefined, 'inactive', false],
    ['inactive', undefined, 'inactive', true],
  ])(
    'with target state %s on node %s, isInState(%s) returns %s',
    (targetState, node, state, wanted) => {
      const target = node === undefined ? undefined : idOf(node);

      expect(isInState(unitIn(snapshotOf(target, '', { targetState })), state)).toBe(wanted);
    },
  );
});
