// A helper for tests that expect a ClusterError.
import { ClusterError } from '@corral/kit';

/** Fails the test if `action` throws nothing, or another kind of error. */
export async function catchClusterError(action: () => unknown): Promise<ClusterError> {
  try {
    await action();
  } catch (error) {
    if (error instanceof ClusterError) return error;
    throw error;
  }
  throw new Error('nothing was thrown');
}
