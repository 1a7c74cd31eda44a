// Tests the pipe between a server and its owner, with two real processes.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex, Readable } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { HeldPipeError, ownerPipeVariable, connectToOwner } from '../../src/machine/held-pipe.js';
import { systemClock } from '../../src/seams/clock.js';
import { poll } from '../../src/work/retry.js';

const libraryUrl = JSON.stringify(new URL('../../dist/index.js', import.meta.url).href);

/**
 * Starts a child process that calls `connectToOwner`, runs `body` and then stays alive. `body` can
 * use the result as `owner`.
 */
function startChild(
  body: string,
  environment: Readonly<Record<string, string>> = {},
): ChildProcess {
  const program = `import { connectToOwner } from ${libraryUrl};
    const owner = connectToOwner(process.env, () => process.exit(7));
    const alive = setInterval(() => {}, 1_000);
    ${body}`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
    env: { PATH: process.env['PATH'], [ownerPipeVariable]: '3', ...environment },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

async function readFirstChunk(stream: Readable): Promise<string> {
  const [chunk] = (await once(stream, 'data')) as [Buffer];
  return chunk.toString('utf8');
}

it('reports READY=1 only once when ready() is called twice', async () => {
  const child = startChild(`owner.ready(); owner.ready(); console.log('done');`);
  const pipe = child.stdio[3] as Duplex;
  let received = '';
  pipe.on('data', (chunk: Buffer) => (received += chunk.toString('utf8')));

  const output = await readFirstChunk(child.stdout!);
  child.kill('SIGKILL');
  await once(pipe, 'close');

  expect([output, received]).toEqual(['done\n', 'READY=1\n']);
});

it.each([
  ['', 'owner.ready();'],
  [', even before it has reported readiness', ''],
])('exits when the owner closes the pipe%s', async (_, setupCode) => {
  const child = startChild(`${setupCode} console.log('up');`);
  await readFirstChunk(child.stdout!);

  (child.stdio[3] as Duplex).destroy();
  const [code] = (await once(child, 'exit')) as [number];

  expect(code).toBe(7);
});

it('lets the process exit after close(), and tolerates a later ready()', async () => {
  const child = startChild('owner.close(); owner.ready(); clearInterval(alive);');

  const [code] = (await once(child, 'exit')) as [number];

  expect(code).toBe(0);
});

it('does nothing when there is no owner', () => {
  const owner = connectToOwner({}, () => expect.unreachable());

  expect(() => {
    owner.ready();
    owner.close();
  }).not.toThrow();
});

it.each(['0', '1', '2', '-1', 'x', '3.5', ''])('ignores %j as a pipe descriptor', (value) => {
  const owner = connectToOwner({ [ownerPipeVariable]: value }, () => expect.unreachable());

  expect(() => owner.ready()).not.toThrow();
});

it('throws an error with a hint if CORRAL_HELD_PIPE names a descriptor that is not open', () => {
  const connect = (): unknown => connectToOwner({ [ownerPipeVariable]: '999' }, () => undefined);

  expect(connect).toThrow(HeldPipeError);
  expect(connect).toThrow(expect.objectContaining({ code: 'E_HELD_PIPE' }));
  expect(connect).toThrow('Unset CORRAL_HELD_PIPE');
});

it('calls systemd-notify when NOTIFY_SOCKET is set', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-notify-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const argsFile = join(dir, 'args');
  writeFileSync(
    join(dir, 'systemd-notify'),
    `#!/bin/sh\necho "$@" >${argsFile}.new\nmv ${argsFile}.new ${argsFile}\n`,
  );
  chmodSync(join(dir, 'systemd-notify'), 0o755);

  startChild('owner.ready();', {
    NOTIFY_SOCKET: '/run/none',
    PATH: `${dir}:${process.env['PATH'] ?? ''}`,
  });
  const notifyArgs = await poll(
    () => {
      try {
        return readFileSync(argsFile, 'utf8');
      } catch {
        return undefined;
      }
    },
    { clock: systemClock, what: 'systemd-notify to be called', timeoutMs: 15_000 },
  );

  expect(notifyArgs).toBe('--ready\n');
});
