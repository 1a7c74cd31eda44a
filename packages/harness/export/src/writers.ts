// The writers by target name, as in `corral export compose`.
import { cloudConfigWriter } from './cloud-config.js';
import { composeWriter } from './compose.js';
import type { Writer } from './exported-cluster.js';
import { kubernetesWriter } from './kubernetes.js';
import { swarmWriter } from './swarm.js';

export const writers: Readonly<Record<string, Writer>> = {
  compose: composeWriter,
  swarm: swarmWriter,
  kubernetes: kubernetesWriter,
  'cloud-config': cloudConfigWriter,
};
