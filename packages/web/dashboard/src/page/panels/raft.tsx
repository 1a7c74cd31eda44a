// The Raft view. It embeds the page of the members' trace, which has no script, and reloads it.
import { useEffect, useRef, useState } from 'preact/hooks';
import { browserClock } from '../common/clock.js';
import { Button, EmptyState } from '../common/components.js';
import { whileVisible } from '../common/event-stream.js';
import { connectionError } from '../common/state.js';

const reloadDelayMs = 1_000;

export function RaftPanel() {
  // Each version of the page loads in a hidden frame, and then replaces the previous one without flicker.
  const [loadedVersion, setLoadedVersion] = useState(0);
  const [requestedVersion, setRequestedVersion] = useState(0);
  const [isPaused, setPaused] = useState(false);
  const [isLive, setLive] = useState(false);
  const lastVersion = useRef(0);
  const reload = (): void => setRequestedVersion((lastVersion.current += 1));
  useEffect(() => {
    if (isPaused) return undefined;
    return whileVisible(() => {
      reload();
      return () => {
        setRequestedVersion(0);
        setLive(false);
      };
    });
  }, [isPaused]);
  useEffect(() => {
    if (!isLive || requestedVersion !== loadedVersion) return undefined;
    const timer = browserClock.setTimer(reloadDelayMs, reload);
    return () => timer.cancel();
  }, [isLive, requestedVersion, loadedVersion]);
  const pause = (): void => {
    setPaused(true);
    setRequestedVersion(0);
  };
  const onLoad = (version: number, { contentDocument: page }: HTMLIFrameElement): void => {
    page?.defaultView?.scrollTo(0, page.documentElement.scrollHeight);
    // A reload would discard the step that the user selects.
    for (const type of ['pointerdown', 'wheel', 'keydown']) page?.addEventListener(type, pause);
    setLoadedVersion(version);
    setLive(true);
  };
  if (connectionError.value !== null && !isPaused)
    return <EmptyState>The Raft events are unavailable until the cluster responds.</EmptyState>;
  const versions = new Set([loadedVersion, requestedVersion].filter((version) => version > 0));
  const progress = isLive ? 'Live. Select a step to pause.' : 'Updating…';
  return (
    <div class="panel raft">
      <div class="tools">
        <Button onPress={isPaused ? () => setPaused(false) : pause}>
          {isPaused ? 'Resume' : 'Pause'}
        </Button>
        <p class={isPaused ? 'notice' : 'aside'} role="status">
          {isPaused ? 'Paused: this is not the current state.' : progress}
        </p>
      </div>
      {[...versions].map((version) => (
        <iframe
          key={version}
          class={version === loadedVersion ? 'current' : undefined}
          src="raft"
          title="Raft trace"
          onLoad={({ currentTarget }) => onLoad(version, currentTarget)}
        />
      ))}
    </div>
  );
}
