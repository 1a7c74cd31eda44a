// Helpers for Corral's own tests. They may change in any release.
export {
  findContainerSkipReason,
  hasDocker,
  useNodeImage,
  withNodeImage,
} from '../testing/containers.js';
