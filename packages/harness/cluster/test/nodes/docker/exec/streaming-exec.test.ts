import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { execStreaming } from '../../../../src/nodes/docker/exec/streaming-exec.js';
import { captureStdio } from '../../../support/stdio.js';

it('retries setting the terminal size until Docker accepts it', async () => {
  const resizeCalls: unknown[] = [];
  const stream = new PassThrough();
  const exec = {
    start: () => Promise.resolve(stream),
    resize: (size: unknown) => {
      resizeCalls.push(size);
      if (resizeCalls.length < 3)
        return Promise.reject(new Error('cannot resize a stopped container'));
      stream.end('resized\n');
      return Promise.resolve();
    },
    inspect: () => Promise.resolve({ Running: false, ExitCode: 0 }),
  };
  const container = { exec: () => Promise.resolve(exec) } as unknown as Docker.Container;
  const captured = captureStdio();
  const stdout = Object.assign(captured.stdout, { isTTY: true, columns: 100, rows: 40 });

  await execStreaming(
    container,
    ['sh'],
    { stdin: undefined, stdout, stderr: captured.stderr },
    { environment: {}, cwd: '/', tty: true },
  );

  expect(captured.out()).toBe('resized\n');
  expect(resizeCalls).toEqual(Array(3).fill({ h: 40, w: 100 }));
});
