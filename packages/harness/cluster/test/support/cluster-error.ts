// Captures the ClusterError that an action is expected to throw.
import { ClusterError } from '../../src/model/errors.js';

/** Fails the test if `action` throws nothing, or another kind of error. */
export function catchClusterError(action: () => unknown): ClusterError {
  try {
    action();
  } catch (error) {
    if (error instanceof ClusterError) return error;
    throw error;
  }
  throw new Error('expected a ClusterError, but nothing was thrown');
}
