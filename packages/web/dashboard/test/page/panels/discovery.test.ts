import { describe, expect, it } from 'vitest';
import { findUnregisteredNodes, listSlots } from '../../../src/page/panels/discovery.js';

const registration = (name: string) => ({ id: name, name, url: `http://${name}:2380` });
const central = (name: string) => ({ name, role: 'central' }) as const;

describe('discovery slots', () => {
  it('lists members in registration order, followed by the free slots', () => {
    const discovery = { size: 3, seats: [registration('n2'), registration('n1')] };

    expect(listSlots(discovery).map(({ name }) => name)).toEqual(['n2', 'n1', undefined]);
    const nodes = [...['n1', 'n2', 'n3'].map(central), { name: 'w1', role: 'worker' } as const];
    expect(findUnregisteredNodes(discovery, nodes)).toEqual(['n3']);
  });

  it('marks a member that registered after the cluster was full', () => {
    const discovery = { size: 1, seats: [registration('n1'), registration('n2')] };

    expect(listSlots(discovery).map(({ isSurplus }) => isSurplus)).toEqual([false, true]);
    expect(findUnregisteredNodes(discovery, [central('n3')])).toEqual([]);
  });
});
