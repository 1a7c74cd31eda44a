// The `discovery` fault takes the discovery service down.
import type { ClusterFaultDescriptor } from './descriptor.js';

export const discovery: ClusterFaultDescriptor = {
  target: 'cluster',
  command: ['kill', 'discovery'],
  where: 'discovery',
  mark: 'the discovery service is down',
  title: 'discovery service down',
  story: 'the discovery service was taken down',
};
