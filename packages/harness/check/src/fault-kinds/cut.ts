// The `cut` fault stalls all traffic on a network link.
import type { LinkFaultDescriptor } from './descriptor.js';

export const cut: LinkFaultDescriptor = {
  target: 'link',
  help: 'cut all links between two groups of nodes, such as n1,n2 / n3',
  past: 'cut',
  parameters: {},
  buttons: [{ label: 'Cut', values: {} }],
  blocks: true,
  linkRule: () => ({ cut: true }),
};
