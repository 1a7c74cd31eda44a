// Tests reading the journal of a container that exits or is removed during the read.
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type Docker from 'dockerode';
import { poll, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { Journal } from '../../../../src/nodes/docker/exec/journal.js';

/**
 * Returns a fake container whose journalctl exits with `code`. Its first `runningChecks`
 * inspections report it as running, and later ones as stopped. It has no journal on disk.
 */
function createFakeContainer(code: number, runningChecks: number): Docker.Container {
  let remainingChecks = runningChecks;
  const exec = {
    start: () => Promise.resolve(Duplex.from([])),
    inspect: () => Promise.resolve({ Running: false, ExitCode: code }),
  };
  const fake = {
    exec: () => Promise.resolve(exec),
    inspect: () => {
      remainingChecks -= 1;
      return Promise.resolve({
        Image: 'node',
        State: { Running: remainingChecks >= 0, Paused: false },
      });
    },
    getArchive: () => Promise.reject(Object.assign(new Error('no journal'), { statusCode: 404 })),
  };
  return fake as unknown as Docker.Container;
}

const notFoundError = Object.assign(new Error('no such container'), { statusCode: 404 });

const createJournal = (container: Docker.Container): Journal =>
  new Journal({
    node: 'n1',
    isRunning: true,
    labels: {},
    container: () => Promise.resolve(container),
    // The Docker client is not used in these tests.
    docker: () => Promise.resolve({} as unknown as Docker),
  });

it.each([126, 137])(
  'falls back to the journal on disk if the container dies (exit code %i)',
  async (code) => {
    expect(await createJournal(createFakeContainer(code, 2)).lastLines('web.service', 5)).toEqual(
      [],
    );
  },
);

it('throws if journalctl fails in a running container', async () => {
  const journal = createJournal(createFakeContainer(1, Infinity));

  await expect(journal.lastLines('web.service', 5)).rejects.toThrow('journalctl exited with 1');
});

it('ignores only "no such container" errors while following the journal', async () => {
  const container = createFakeContainer(0, Infinity);
  const query = { unit: 'web.service', follow: true };

  container.inspect = () => Promise.reject(notFoundError);
  expect(await createJournal(container).open(query).more()).toEqual([]);
  container.inspect = () => Promise.reject(new Error('connect ECONNREFUSED'));
  await expect(createJournal(container).open(query).more()).rejects.toThrow(
    'cannot read the journal of n1: connect ECONNREFUSED',
  );
});

it('pauses reading the journal until its lines are consumed, and loses none', async () => {
  const container = createFakeContainer(0, Infinity);
  const entry = JSON.stringify({ MESSAGE: 'x', __REALTIME_TIMESTAMP: '1', __CURSOR: 'c' });
  const lines = Buffer.from(`${entry}\n`.repeat(1_000));
  const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(lines.length, 4);
  let framesSent = 0;
  async function* frames() {
    for (; framesSent < 100; framesSent += 1)
      yield await Promise.resolve(Buffer.concat([header, lines]));
  }
  // The first exec reads the existing history, and the second follows.
  const outputs = [Duplex.from([]), Duplex.from(frames())];
  const exec = {
    start: () => Promise.resolve(outputs.shift()),
    inspect: () => Promise.resolve({ Running: false, ExitCode: 0 }),
  };
  container.exec = () => Promise.resolve(exec as unknown as Docker.Exec);
  const source = createJournal(container).open({ unit: 'web.service', follow: true });

  let linesRead = (await source.next()).length;
  const pollOptions = { clock: systemClock, timeoutMs: 20_000 };
  await poll(() => (framesSent >= 10 ? true : undefined), { ...pollOptions, what: 'lines' });
  for (let i = 0; i < 1_000; i += 1) await setImmediate();
  const framesSentWhileIdle = framesSent;
  await poll(
    async () => {
      linesRead += (await source.next()).length;
      return linesRead >= 100_000 ? true : undefined;
    },
    { ...pollOptions, what: 'all lines' },
  );
  source.close();

  expect(framesSentWhileIdle).toBeLessThan(50);
  expect(linesRead).toBe(100_000);
});
