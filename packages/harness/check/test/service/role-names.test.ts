// Tests the aimed rounds of a service whose nodes are named like roles.
import { expect, it } from 'vitest';
import { resolveRoles, usesRoles } from '../../src/engine/layout.js';
import { listSituations } from '../../src/service/group-rounds.js';

it('aims at the actual primary, and not at the node with that name', () => {
  const targets = ['primary', 'replica-1', 'replica-2'];
  const layout = {
    unit: 'db',
    nodesByUnit: { db: targets },
    targets,
    clientNodes: targets,
    services: [],
    diskTargets: [],
    others: [],
    central: [],
  };

  const rounds = listSituations(layout, ['partition', 'kill'], 'known', false).filter((round) =>
    usesRoles(round, layout),
  );

  expect(
    rounds.map((round) =>
      resolveRoles(round, layout, 'replica-2')
        .faults.map(({ nodes }) => nodes)
        .join(' '),
    ),
  ).toEqual(['replica-2', 'primary replica-1 replica-2', 'primary primary']);
});
