// A helper for tests that expect a ClusterError.
import { ClusterError } from '@corral/kit';

/** Returns the ClusterError that `action` throws. Any other outcome fails the test. */
export async function catchClusterError(action: () => unknown): Promise<ClusterError> {
  try {
    await action();
  } catch (error) {
    if (error instanceof ClusterError) return error;
    throw error;
  }
  throw new Error('nothing was thrown');
}
