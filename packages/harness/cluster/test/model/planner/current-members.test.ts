// Tests which members a starting worker is pointed at.
import { expect, it } from 'vitest';
import type { NodePlan } from '../../../src/model/plan/cluster-plan.js';
import { withCurrentMembers } from '../../../src/model/planner/current-members.js';
import { unknownMembership } from '../../../src/model/status/membership.js';
import { testPlan } from '../../support/plan.js';

const plan = testPlan({ central: 2, workers: 2 });
const [n1, n2, w1, w2] = plan.nodes as [NodePlan, NodePlan, NodePlan, NodePlan];
const promoted: NodePlan = {
  ...w2,
  observedRole: 'central',
  observedSettings: { ETCD_LISTEN_PEER_URLS: 'https://0.0.0.0:2480' },
};

it('leaves a worker to its cloud-config while all founders are members', () => {
  expect(
    withCurrentMembers({ ...plan, nodes: [n1, n2, w1, promoted] }, unknownMembership, w1),
  ).toBe(w1);
});

it('lists the remaining, promoted and external members once a founder has left', () => {
  const external = { id: 'e5', name: 'ext', peerUrls: ['http://127.0.0.1:9'], clientUrls: [] };
  const membership = { nodes: { n1: { removed: true } }, others: [external] } as const;
  const changedPlan = { ...plan, nodes: [n1, n2, w1, promoted] };

  expect(withCurrentMembers(changedPlan, membership, w1).environment).toMatchObject({
    ETCD_DISCOVERY: '',
    ETCD_INITIAL_CLUSTER: `n2=http://${n2.address}:2380,w2=https://${w2.address}:2480,ext=http://127.0.0.1:9`,
  });
  expect(withCurrentMembers(changedPlan, membership, promoted)).toBe(promoted);
});
