import { describe, expect, it } from 'vitest';
import { HubWatcher, WatchHub } from '../../src/watch/watch-hub.js';

function createWatcher(path: string, recursive: boolean): HubWatcher {
  return new HubWatcher(
    path,
    { recursive, stream: true, sinceIndex: 1 },
    () => undefined,
    undefined,
  );
}

describe('WatchHub', () => {
  it('frees a shared path segment only when its last watcher closes', () => {
    const hub = new WatchHub();
    const watchers = ['/', '/a', '/a/b', '/a/b/c', '/a/x', '/d'].flatMap((path) => [
      createWatcher(path, true),
      createWatcher(path, false),
    ]);
    for (const watcher of watchers) hub.add(watcher);
    expect([hub.count, hub.indexedSegments]).toEqual([12, 5]);
    expect(new Set(hub.all())).toEqual(new Set(watchers));

    const [lastWatcher, ...others] = watchers.reverse();
    for (const watcher of others) hub.close(watcher);
    expect(hub.indexedSegments).toBe(1);
    if (lastWatcher !== undefined) hub.close(lastWatcher);
    expect([hub.count, hub.indexedSegments]).toEqual([0, 0]);
  });

  it('tolerates closing a watcher twice or closing one that was never added', () => {
    const hub = new WatchHub();
    const watcher = createWatcher('/a', false);
    hub.add(watcher);
    hub.close(createWatcher('/a', false));
    hub.close(createWatcher('/q/r', true));
    expect(hub.count).toBe(1);
    hub.close(watcher);
    hub.close(watcher);
    expect(hub.count).toBe(0);
  });
});
