// Tests that a process that has already exited is not reported as killed.
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import type { Clients, Connection } from '../src/run/clients.js';
import { Deaths } from '../src/run/deaths.js';
import { Entry } from '../src/run/entry.js';

it.each(['killed-before', 'killed-after'] as const)(
  'does not inject %s if the process has already exited',
  (kind) => {
    const { pid } = spawnSync('true');
    const killer = new Deaths({ of: () => ({ victims: [pid] }) } as unknown as Clients);
    const entry = new Entry({ at: 0, text: '', name: '', count: 1, sort: 'write', parts: [] });

    const wasKilled = killer.doom(kind, entry, {} as Connection) || killer.taken(entry);

    expect([wasKilled, entry.failure]).toEqual([false, undefined]);
    expect(entry.problem).toBe('the process that sent the request had already exited');
  },
);
