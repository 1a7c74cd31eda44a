// Tests reading the journal of a container that exits or is removed during the read.
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type Docker from 'dockerode';
import { poll, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { Journal } from '../../../src/nodes/docker/inside/journal-source.js';

/**
 * Returns a fake container whose journalctl exits with `code`. It is reported as running
 * `runningChecks` times, and has no journal on disk.
 */
function containerWith(code: number, running: number): Docker.Container {
  let left = running;
  const exec = {
    start: () => Promise.resolve(Duplex.from([])),
    inspect: () => Promise.resolve({ Running: false, ExitCode: code }),
  };
  const fake = {
    exec: () => Promise.resolve(exec),
    inspect: () => {
      left -= 1;
      return Promise.resolve({ Image: 'node', State: { Running: left >= 0, Paused: false } });
    },
    getArchive: () => Promise.reject(Object.assign(new Error('no journal'), { statusCode: 404 })),
  };
  return fake as unknown as Docker.Container;
}

const noContainer = Object.assign(new Error('no such container'), { statusCode: 404 });

const journalOf = (container: Docker.Container): Journal =>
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
    expect(await journalOf(containerWith(code, 2)).lastLines('web.service', 5)).toEqual([]);
  },
);

it('throws if journalctl fails in a running container', async () => {
  const journal = journalOf(containerWith(1, Infinity));

  await expect(journal.lastLines('web.service', 5)).rejects.toThrow('journalctl exited with 1');
});

it('tolerates a removed container while following, but reports other Docker errors', async () => {
  const container = containerWith(0, Infinity);
  const query = { unit: 'web.service', follow: true };

  container.inspect = () => Promise.reject(noContainer);
  expect(await journalOf(container).open(query).more()).toEqual([]);
  container.inspect = () => Promise.reject(new Error('connect ECONNREFUSED'));
  await expect(journalOf(container).open(query).more()).rejects.toThrow(
    'cannot read the journal of n1: connect ECONNREFUSED',
  );
});

it('applies backpressure while lines are unread, without losing lines', async () => {
  const container = containerWith(0, Infinity);
  const entry = JSON.stringify({ MESSAGE: 'x', __REALTIME_TIMESTAMP: '1', __CURSOR: 'c' });
  const lines = Buffer.from(`${entry}\n`.repeat(1_000));
  const head = Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]);
  head.writeUInt32BE(lines.length, 4);
  let told = 0;
  async function* frames() {
    for (; told < 100; told += 1) yield await Promise.resolve(Buffer.concat([head, lines]));
  }
  // The first exec reads the existing history, and the second follows.
  const outputs = [Duplex.from([]), Duplex.from(frames())];
  const exec = {
    start: () => Promise.resolve(outputs.shift()),
    inspect: () => Promise.resolve({ Running: false, ExitCode: 0 }),
  };
  container.exec = () => Promise.resolve(exec as unknown as Docker.Exec);
  const source = journalOf(container).open({ unit: 'web.service', follow: true });

  let read = (await source.next()).length;
  const wait = { clock: systemClock, timeoutMs: 20_000 };
  await poll(() => (told >= 10 ? true : undefined), { ...wait, what: 'lines' });
  for (let turn = 0; turn < 1_000; turn += 1) await setImmediate();
  const unread = told;
  await poll(
    async () => {
      read += (await source.next()).length;
      return read >= 100_000 ? true : undefined;
    },
    { ...wait, what: 'all lines' },
  );
  source.close();

  expect(unread).toBeLessThan(50);
  expect(read).toBe(100_000);
});
