// The `stop` fault shuts a node down gracefully.
import type { NodeFaultDescriptor } from './descriptor.js';

export const stop: NodeFaultDescriptor = {
  target: 'node',
  help: 'shut a node down gracefully',
  past: 'stopped',
  parameters: {},
  action: 'stop',
  acceptsDiscovery: true,
};
