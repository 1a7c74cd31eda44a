// Keeps the watch of a key browser on the leader, and shows whether its keys are current.
import { useEffect } from 'preact/hooks';
import { whileVisible } from '../../common/event-stream.js';
import { clusterState } from '../../common/state.js';
import { Property } from '../property.js';

/**
 * Runs a watch while the page is visible. A leader that is cut off or paused keeps a watch open, but reports
 * nothing, so the watch starts again whenever the leader changes.
 */
export function useLeaderWatch(model: { start(): () => void }): void {
  useEffect(() => whileVisible(() => model.start()), [model, clusterState.value?.status.leader]);
}

/** `error` is null while the watch works, and undefined before its first response. */
export function WatchState({ error }: { readonly error: unknown }) {
  return <Property name="Updates">{describeWatch(error)}</Property>;
}

function describeWatch(error: unknown): string {
  if (error === undefined) return '…';
  if (error !== null) return 'disconnected';
  return clusterState.value?.status.leader === null ? 'may be stale: no leader' : 'live';
}
