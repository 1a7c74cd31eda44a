// The `pause` fault freezes a node, so that it keeps its connections open but does not respond.
import type { NodeFaultDescriptor } from './descriptor.js';

export const pause: NodeFaultDescriptor = {
  target: 'node',
  help: 'freeze all processes of a node with SIGSTOP',
  unitHelp: 'pause only this unit and its containers',
  past: 'paused',
  parameters: {},
  buttons: [{ label: 'Pause', values: {} }],
  action: 'pause',
};
