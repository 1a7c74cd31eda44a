// Tests the discovery panel's list of slots.
import { describe, expect, it } from 'vitest';
import { missingFrom, seatsOf } from '../../../src/page/panels/discovery.js';

const seat = (name: string) => ({ id: name, name, url: `http://${name}:2380` });
const central = (name: string) => ({ name, role: 'central' }) as const;

describe('discovery slots', () => {
  it('lists members in registration order, followed by the free slots', () => {
    const found = { size: 3, seats: [seat('n2'), seat('n1')] };

    expect(seatsOf(found).map(({ name }) => name)).toEqual(['n2', 'n1', undefined]);
    const nodes = [...['n1', 'n2', 'n3'].map(central), { name: 'w1', role: 'worker' } as const];
    expect(missingFrom(found, nodes)).toEqual(['n3']);
  });

  it('marks a member that registered after the cluster was full', () => {
    const found = { size: 1, seats: [seat('n1'), seat('n2')] };

    expect(seatsOf(found).map(({ isLate }) => isLate)).toEqual([false, true]);
    expect(missingFrom(found, [central('n3')])).toEqual([]);
  });
});
