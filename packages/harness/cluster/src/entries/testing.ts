// Helpers for Corral's own tests.
export {
  findContainerSkipReason,
  hasDocker,
  useNodeImage,
  withNodeImage,
} from '../testing/containers.js';
