import { describe, expect, it } from 'vitest';
import { explainUnit } from '../../src/engine/explain.js';
import type { Explanation } from '../../src/engine/explain.js';
import { buildCluster } from '../support/builders.js';
import type { UnitSpec } from '../support/builders.js';

const longId = '1b7d49281b7d49281b7d49281b7d4928';
const machines = { [longId]: { region: 'eu' }, m2: {} };
const lease = { machineId: 'm2', version: 1, ttlMs: 10_000, index: 1 };

function explain(
  units: Readonly<Record<string, UnitSpec>>,
  overrides: { readonly lease?: typeof lease | undefined } = { lease },
): Explanation | undefined {
  return explainUnit({ ...buildCluster(machines, units), lease: overrides.lease }, 'a.service');
}

describe('explainUnit', () => {
  it.each<[string, Readonly<Record<string, UnitSpec>>, string]>([
    [
      'is inactive',
      { 'a.service': { state: 'inactive' } },
      'it has been submitted, but not loaded or started',
    ],
    ['is on a machine', { 'a.service': { on: longId } }, 'it is on 1b7d4928...'],
    [
      'has no machine yet',
      { 'a.service': { xFleet: ['MachineID=m2'] } },
      'it will be placed on m2',
    ],
    [
      'lost its machine',
      { 'a.service': { on: 'gone' } },
      'it is on gone, which is gone. It moves once the engine is sure of that: not right after an ' +
        'etcd outage, and not while fewer than half of the machines are up',
    ],
    [
      'is global',
      { 'a.service': { xFleet: ['Global=true', 'MachineMetadata=region=eu'] } },
      'it is global, and runs on 1 of 2 machines',
    ],
    [
      'fits nowhere',
      {
        'a.service': { xFleet: ['MachineMetadata=region=eu', 'Conflicts=b.*'] },
        'b.service': { on: longId },
      },
      'no machine can run it. 1b7d4928...: it conflicts with b.service; m2: MachineMetadata= ' +
        'requires region=eu, but the machine has no region',
    ],
    [
      'conflicts with one that runs everywhere',
      { 'a.service': { xFleet: ['Conflicts=g.*'] }, 'g.service': { xFleet: ['Global=true'] } },
      'no machine can run it. 1b7d4928..., m2: it conflicts with g.service',
    ],
  ])('summarizes a unit that %s', (_, units, summary) => {
    expect(explain(units)?.summary).toBe(summary);
  });

  it.each<[Readonly<Record<string, UnitSpec>>, string]>([
    [{}, 'does not exist'],
    [{ 'b.service': { state: 'inactive' } }, 'is inactive'],
    [{ 'b.service': { xFleet: ['MachineID=m3'] } }, 'has no machine either'],
    [{ 'b.service': { xFleet: ['Global=true', 'MachineID=m3'] } }, 'does not run there'],
  ])("explains why a unit's MachineOf= peer is unavailable: %j", (units, state) => {
    const explanation = explain({ 'a.service': { xFleet: ['MachineOf=b.service'] }, ...units });

    expect(explanation?.machines.get('m2')).toBe(`MachineOf= requires b.service, which ${state}`);
  });

  it('reports for each machine why the unit cannot run there', () => {
    const explanation = explain({
      'a.service': { xFleet: ['MachineOf=b.service', 'MachineMetadata=region=us'] },
      'b.service': { on: 'm2' },
    });

    expect(Object.fromEntries(explanation?.machines ?? [])).toEqual({
      [longId]: 'MachineMetadata= requires region=us, but the machine has region=eu',
      m2: 'MachineMetadata= requires region=us, but the machine has no region',
    });
  });

  it('notes that placement is waiting for a leader if there is none', () => {
    expect(explain({ 'a.service': {} }, { lease: undefined })?.summary).toBe(
      'it will be placed on 1b7d4928... once an engine is elected leader; there is no leader now',
    );
    expect(explain({})).toBeUndefined();
  });
});
