// Checks what a program experiences before, during and after a fault. A busy machine only makes things
// slower, so delays have lower bounds, and a check for speed waits for one fast response.
import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import { runScript } from '../../failover/support/machines.js';
import { noResponse } from './connection.js';
import type { Connection } from './connection.js';
import { pollOptions } from './programs.js';
import type { Program } from './programs.js';

/** Checks that the program is healthy, and returns the later checks. */
export type Observer = (program: Program) => Promise<Observation>;

export type Observation = {
  readonly duringFault: () => Promise<void>;
  /** Runs when the program serves new connections again. */
  readonly afterHealing: () => Promise<void>;
};

/** A healthy program responds in milliseconds. */
const silenceMs = 2_000;

export function shutdown(expected: { signal: 'SIGTERM' | ''; losesData: boolean }): Observer {
  return async (program) => {
    const [synced, unsynced] = [randomUUID(), randomUUID()];
    const countAppends = async (): Promise<number> =>
      (await program.request(`log ${unsynced}`)).length;
    const instance = await program.request('instance');
    expect(await program.request(`write ${synced}`)).toBe('ok');
    expect(await program.request(`start-appending ${unsynced}`)).toBe('');
    await expect.poll(countAppends, pollOptions).toBeGreaterThan(0);
    return {
      async duringFault() {
        expect(await program.request('ping', silenceMs)).not.toBe('pong');
      },
      async afterHealing() {
        expect(await program.request('instance'), 'the instance').not.toBe(instance);
        expect(await program.request(`log ${instance}.signal`)).toBe(expected.signal);
        expect(await program.request(`log ${unsynced}.errors`), 'write errors').toBe('');
        expect(await program.request(`data-size ${synced}`), 'synced bytes').toBe('4096');
        const keptBytes = Number(await program.request(`data-size ${unsynced}`));
        const lostBytes = (await countAppends()) - keptBytes;
        if (expected.losesData) expect(lostBytes, 'lost bytes').toBeGreaterThan(0);
        else expect(lostBytes, 'lost bytes').toBeLessThanOrEqual(0);
        expect(await program.request(`write ${synced}`)).toBe('ok');
      },
    };
  };
}

/** All programs append zeros to the file `corruptible`, because the fault damages only one file. */
export const corruption: Observer = async (program) => {
  const { duringFault, afterHealing } = await shutdown({ signal: '', losesData: false })(program);
  expect(await program.request('write corruptible')).toBe('ok');
  expect(await program.request('nonzero-bytes corruptible')).toBe('0');
  return {
    duringFault,
    async afterHealing() {
      await afterHealing();
      expect(await program.request('nonzero-bytes corruptible'), 'damaged bytes').toBe('1');
    },
  };
};

export const stall: Observer = async (program) => {
  const connection = await openConnection(program);
  return {
    async duringFault() {
      const responses = [connection, program].map((via) => via.request('ping', silenceMs));
      expect(await Promise.all(responses)).toEqual([noResponse, noResponse]);
    },
    afterHealing: async () => expect(await connection.read()).toBe('pong'),
  };
};

/** The open connection is idle, so both ends must learn of the reset without sending anything. */
export function reset(newConnectionResponse: RegExp): Observer {
  return async (program) => {
    const connection = await openConnection(program);
    const isServerConnected = `is-running ${await connection.request('pid')}`;
    expect(await program.request(isServerConnected)).toBe('yes');
    return {
      async duringFault() {
        expect(await connection.read()).toMatch(/reset|abort/i);
        expect(await program.request('ping')).toMatch(newConnectionResponse);
      },
      async afterHealing() {
        await expect.poll(() => program.request(isServerConnected), pollOptions).toBe('no');
      },
    };
  };
}

export function slowResponse(
  request: string,
  response: RegExp,
  { minMs, maxMs }: { minMs: number; maxMs?: number },
): Observer {
  return async (program) => {
    const measureMs = async (): Promise<number> => {
      const connection = await openConnection(program);
      const startedAt = performance.now();
      expect(await connection.request(request)).toMatch(response);
      connection.close();
      return performance.now() - startedAt;
    };
    const waitUntilFasterThan = async (limitMs: number): Promise<void> => {
      await expect.poll(measureMs, pollOptions).toBeLessThan(limitMs);
    };
    await waitUntilFasterThan(minMs / 2);
    return {
      async duringFault() {
        const durationMs = await measureMs();
        expect(durationMs).toBeGreaterThanOrEqual(minMs);
        if (maxMs !== undefined && durationMs >= maxMs) await waitUntilFasterThan(maxMs);
      },
      afterHealing: () => waitUntilFasterThan(minMs / 2),
    };
  };
}

export function writeError(message: string, expected: { reboots: boolean }): Observer {
  return async (program) => {
    const [synced, instance] = [randomUUID(), await program.request('instance')];
    expect(await program.request(`write ${synced}`)).toBe('ok');
    return {
      async duringFault() {
        for (const file of [synced, randomUUID()])
          expect(await program.request(`write ${file}`)).toContain(message);
      },
      async afterHealing() {
        expect((await program.request('instance')) !== instance, 'rebooted').toBe(expected.reboots);
        expect(await program.request(`write ${synced}`)).toBe('ok');
        expect(await program.request(`data-size ${synced}`)).toBe('8192');
      },
    };
  };
}

export const discoveryOutage: Observer = async (program) => {
  // Use the address, so that not even a broken node sends a request to the public service.
  const entry = await runScript(program.cluster, 'w1', 'getent -s files hosts discovery.etcd.io');
  return observeOutage(program, `get http://${entry.split(/\s/)[0]}/health`);
};

export const storeOutage: Observer = (program) =>
  observeOutage(program, `put http://${program.cluster.plan.nodes[0]?.address}:2379/v2/keys/app`);

export const unaffectedConnections: Observer = async (program) => {
  const connection = await openConnection(program);
  return checkThroughout(async () => {
    for (const via of [connection, program]) expect(await via.request('ping')).toBe('pong');
  });
};

export const unaffectedWrites: Observer = (program) =>
  checkThroughout(async () => expect(await program.request(`write ${randomUUID()}`)).toBe('ok'));

export const unaffectedClock: Observer = (program) =>
  checkThroughout(async () => {
    const offsetSeconds = Number(await program.request('date')) - Date.now() / 1_000;
    expect(Math.abs(offsetSeconds)).toBeLessThan(600);
  });

async function openConnection(program: Program): Promise<Connection> {
  const connection = program.connect();
  expect(await connection.request('ping')).toBe('pong');
  return connection;
}

async function observeOutage(program: Program, request: string): Promise<Observation> {
  const waitForSuccess = async (): Promise<void> => {
    await expect.poll(() => program.request(request), pollOptions).toMatch(/^20[01]$/);
  };
  await waitForSuccess();
  return {
    // curl prints 000 if it gets no response.
    duringFault: async () => expect(await program.request(request)).toMatch(/^(000|5\d\d)$/),
    afterHealing: waitForSuccess,
  };
}

async function checkThroughout(check: () => Promise<void>): Promise<Observation> {
  await check();
  return { duringFault: check, afterHealing: check };
}
