// The `kill` fault crashes all processes of a node.
import type { NodeFaultDescriptor } from './descriptor.js';

export const kill: NodeFaultDescriptor = {
  target: 'node',
  help: 'send SIGKILL to all processes of a node; it stays down until healed',
  unitHelp: 'kill only this unit and its containers, once; its restart policy then applies',
  past: 'killed',
  parameters: {},
  buttons: [{ label: 'Kill', values: {} }],
  action: 'kill',
  acceptsDiscovery: true,
};
