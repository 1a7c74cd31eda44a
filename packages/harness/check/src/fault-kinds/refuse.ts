// The `refuse` fault resets the connections on a network link, and refuses new connections.
import type { LinkFaultDescriptor } from './descriptor.js';

export const refuse: LinkFaultDescriptor = {
  target: 'link',
  help: 'reset the connections on a link, such as n1:n3, and refuse new ones',
  past: 'refused',
  parameters: {},
  buttons: [{ label: 'Refuse', values: {} }],
  blocks: true,
  resetsConnections: true,
  linkRule: () => ({ refuse: true }),
};
