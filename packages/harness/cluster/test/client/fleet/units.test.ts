// Tests the unit status shown to users, which is derived from fleet's registry and the node states.
import { parseUnitText, readRequirements, unitFile } from '@corral/fleet';
import type { Job, Snapshot, TargetState } from '@corral/fleet';
import { describe, expect, it } from 'vitest';
import { describeUnit, toFleetStatus, isInState } from '../../../src/client/fleet/units.js';
import type { FleetNode, FleetUnit } from '../../../src/client/fleet/units.js';

const toMachineId = (node: string): string => `${node}${'0'.repeat(30)}`;
const nodes: readonly FleetNode[] = ['n1', 'w1'].map((name) => {
  return { name, machineId: toMachineId(name), state: 'running' };
});

function createSnapshot(
  target: string | undefined,
  text = '',
  overrides: Partial<Job> = {},
): Snapshot {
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
    ...overrides,
  };
  const machines = nodes.map(({ machineId: id }) => {
    const machineInfo = { publicIp: '', metadata: new Map(), isEngineDisabled: false, version: '' };
    return [id, { id, ...machineInfo }] as const;
  });
  const reportingMachines = target === undefined ? [] : [target];
  const states = reportingMachines.map((machineId) => {
    const unitState = { loadState: 'loaded', activeState: 'active', subState: 'running', hash: '' };
    return [machineId, { unit: name, machineId, ...unitState }] as const;
  });
  return {
    machines: new Map(machines),
    jobs: new Map([[name, job]]),
    index: 1,
    lease: undefined,
    states: new Map([[name, new Map(states)]]),
  };
}

function getUnit(snapshot: Snapshot, fleetNodes = nodes): FleetUnit {
  const [unit] = toFleetStatus(snapshot, fleetNodes).units;
  if (unit === undefined) throw new Error('there is no unit');
  return unit;
}

describe('fleet unit status', () => {
  it.each([
    ['a unit that runs on two nodes', '', {}, 'running', ['n1', 'w1']],
    ['a global unit', 'Global=true', {}, 'running', undefined],
    ['a unit that has completed on one node', '', { reason: 'completed' }, 'running', undefined],
    ['a unit that has stopped on one node', '', { state: 'skipped' }, 'running', undefined],
    ['a unit on a paused node', '', {}, 'paused', undefined],
  ] as const)('reports the duplicates of %s', (_, text, change, state, duplicatedOn) => {
    const active = { name: 'web.service', state: 'active' } as const;
    const fleetNodes = [
      { ...nodes[0]!, state, units: [{ ...active, ...change }] },
      { ...nodes[1]!, units: [active] },
    ];

    const unit = getUnit(createSnapshot(toMachineId('w1'), text), fleetNodes);

    expect(unit.duplicatedOn).toEqual(duplicatedOn);
  });

  it('shows a unit on the node whose machine ID it is scheduled to', () => {
    const unit = getUnit(createSnapshot(toMachineId('w1')));

    expect(unit).toEqual({
      name: 'web.service',
      wanted: 'launched',
      places: [{ node: 'w1', active: 'active', sub: 'running' }],
    });
    expect(describeUnit(unit)).toBe('web.service is active (running) on w1');
  });

  it('does not show a unit on a killed node, even if the registry still lists it there', () => {
    const nodesAfterKill = nodes.map((node) =>
      node.name === 'w1' ? { ...node, state: 'killed' as const } : node,
    );

    const unit = getUnit(createSnapshot(toMachineId('w1')), nodesAfterKill);

    expect(isInState(unit, 'running')).toBe(false);
    expect(describeUnit(unit)).toBe(
      'web.service is not on any node: its node w1 is killed. fleet will reschedule it once it detects this',
    );
    expect(toFleetStatus(createSnapshot(undefined), nodesAfterKill).nodes).toEqual(['n1']);
  });

  it('explains for each node why a unit cannot be scheduled', () => {
    const { why: reason } = getUnit(createSnapshot(undefined, 'MachineMetadata=disk=ssd\n'));

    expect(reason).toMatch(/^no machine can run it\. n1, w1: MachineMetadata= requires disk=ssd/);
  });

  it.each<[TargetState, string | undefined, string, boolean]>([
    ['launched', 'w1', 'running', true],
    ['launched', 'w1', 'active', true],
    ['launched', 'w1', 'failed', false],
    ['launched', undefined, 'inactive', false],
    ['inactive', undefined, 'inactive', true],
  ])(
    'with target state `%s` on node %s, `isInState(%s)` returns %s',
    (targetState, node, state, expected) => {
      const target = node === undefined ? undefined : toMachineId(node);

      expect(isInState(getUnit(createSnapshot(target, '', { targetState })), state)).toBe(expected);
    },
  );
});
