// The `ip-change` fault restarts a Compose container with another IP address, as Docker does when containers
// start in another order.
import type { NodeFaultDescriptor } from './descriptor.js';

export const ipChange: NodeFaultDescriptor = {
  target: 'node',
  help: 'kill the node of a Compose container; healing starts it with a new IP address, which it keeps',
  past: 'killed and given a new IP address',
  parameters: {},
  notOnProcesses: 'only the containers of a Compose project can change their addresses',
  action: 'kill',
  formatLabel: () => 'changes its IP address',
  formatInjection: (nodes) => `killed ${nodes} for a change of IP address`,
};
