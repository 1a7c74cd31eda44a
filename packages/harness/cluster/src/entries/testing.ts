// Helpers for Corral's own tests.
export {
  findContainerSkipReason,
  hasDocker,
  useImageLock,
  useNodeImage,
  withNodeImage,
} from '../testing/containers.js';
