// The writers by target name, as in `corral export compose`.
import { cloudConfig } from './cloud-config.js';
import { compose } from './compose.js';
import type { Writer } from './exported-cluster.js';
import { kubernetes } from './kubernetes.js';
import { swarm } from './swarm.js';

export const writers: Readonly<Record<string, Writer>> = {
  compose,
  swarm,
  kubernetes,
  'cloud-config': cloudConfig,
};
