import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { execForUser } from '../../../src/nodes/docker/inside/user-exec.js';
import { keptEnds } from '../../support/ends.js';

it('retries setting the terminal size until Docker accepts it', async () => {
  const asked: unknown[] = [];
  const stream = new PassThrough();
  const exec = {
    start: () => Promise.resolve(stream),
    resize: (size: unknown) => {
      asked.push(size);
      if (asked.length < 3) return Promise.reject(new Error('cannot resize a stopped container'));
      stream.end('told\n');
      return Promise.resolve();
    },
    inspect: () => Promise.resolve({ Running: false, ExitCode: 0 }),
  };
  const container = { exec: () => Promise.resolve(exec) } as unknown as Docker.Container;
  const kept = keptEnds();
  const stdout = Object.assign(kept.stdout, { isTTY: true, columns: 100, rows: 40 });

  await execForUser(
    container,
    ['sh'],
    { stdin: undefined, stdout, stderr: kept.stderr },
    { environment: {}, folder: '/', tty: true },
  );

  expect(kept.out()).toBe('told\n');
  expect(asked).toEqual(Array(3).fill({ h: 40, w: 100 }));
});
