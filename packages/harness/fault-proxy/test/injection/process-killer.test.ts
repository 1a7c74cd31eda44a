import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import type { ClientRegistry, Connection } from '../../src/injection/client-registry.js';
import { ProcessKiller } from '../../src/injection/process-killer.js';
import { RequestEntry } from '../../src/injection/request-entry.js';

it.each(['killed-before', 'killed-after'] as const)(
  'does not inject a `%s` fault if the process has already exited',
  (kind) => {
    const { pid } = spawnSync('true');
    const killer = new ProcessKiller({
      identify: () => ({ killablePids: [pid] }),
    } as unknown as ClientRegistry);
    const entry = new RequestEntry({
      at: 0,
      text: '',
      name: '',
      count: 1,
      sort: 'write',
      parts: [],
    });

    const wasKilled = killer.inject(kind, entry, {} as Connection) || killer.onApplied(entry);

    expect([wasKilled, entry.failure]).toEqual([false, undefined]);
    expect(entry.problem).toBe('the process that sent the request had already exited');
  },
);
