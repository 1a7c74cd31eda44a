// Tests that a cluster can be reset to its imported data only while it has its original members.
import { expect, it } from 'vitest';
import { requireOriginalMembers } from '../../src/client/data-import.js';
import { withInitialData } from '../../src/model/plan/initial-data.js';
import { testPlan } from '../support/plan.js';

it('rejects a reset to imported data after members were added or removed', () => {
  const plan = testPlan({ name: 'one', central: 2 });
  const planWithData = withInitialData(
    plan,
    { origin: 'etcd 3.5', alarmsLeftOut: [], path: '/old' },
    '/copy',
  );
  const [first, second] = planWithData.nodes;

  expect(() => requireOriginalMembers(planWithData)).not.toThrow();
  const addedMember = { ...second!, environment: { ETCD_INITIAL_CLUSTER_STATE: 'existing' } };
  for (const nodes of [[first!], [first!, addedMember]]) {
    expect(() => requireOriginalMembers({ ...planWithData, nodes })).toThrow(
      expect.objectContaining({
        remedies: [expect.stringMatching(/^corral up one --recreate .*--from \/old /)],
      }) as Error,
    );
  }
});
