// The `reset` fault resets the connections on a network link once.
import type { LinkFaultDescriptor } from './descriptor.js';

export const reset: LinkFaultDescriptor = {
  target: 'link',
  help: 'reset the connections on a link, such as n1:n3, once',
  past: 'reset',
  parameters: {},
  resetsConnections: true,
};
