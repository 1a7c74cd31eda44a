// The `no-leader` fault keeps all members running, but cuts them off from each other so that they cannot
// elect a leader.
import type { ClusterFaultDescriptor } from './descriptor.js';

export const noLeader: ClusterFaultDescriptor & { readonly help: string } = {
  target: 'cluster',
  help: 'keep all members running but without a leader, so that no write succeeds',
  command: ['no-leader'],
  where: 'all central nodes',
  mark: 'no leader',
  title: 'leader election blocked',
  story: 'the members were prevented from electing a leader',
};
