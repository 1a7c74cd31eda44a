// The services of the user's project, and the nodes that its clients use.
import type { Layout } from '../engine/layout.js';

export type ServiceLayout = Layout &
  Required<Pick<Layout, 'unit' | 'nodesByUnit'>> & {
    /** The nodes that the clients get as their `node`. A client may ignore that, and talk to a gateway. */
    readonly clientNodes: readonly string[];
  };
