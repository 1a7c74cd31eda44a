// Helpers for tests of the replicated state.
import type { SnapshotInProgress } from '@corral/v2-store';

export const noopListener = {
  onRequest: () => undefined,
  onMembership: () => undefined,
  onClusterData: () => undefined,
};

export function takeSnapshot(
  state: { beginSnapshot(): SnapshotInProgress },
  chunkBytes = 64,
): Uint8Array[] {
  const source = state.beginSnapshot();
  const chunks: Uint8Array[] = [];
  for (let chunk = source.next(chunkBytes); chunk !== undefined; chunk = source.next(chunkBytes)) {
    chunks.push(Buffer.from(chunk));
  }
  return chunks;
}
