// Tests the daemon's control socket: authentication, and how results, events and errors reach the
// caller.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { CallHandler } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ClusterError } from '../../src/model/errors.js';
import { callKeeper, hasKeeper, serveControl } from '../../src/keeper/control.js';
import { ClusterState } from '../../src/model/home/state.js';
import { temporaryFolder } from '../support/folder.js';

function newState(): ClusterState {
  const home = temporaryFolder();
  const state = new ClusterState(home, 'demo');
  mkdirSync(state.folder, { recursive: true });
  return state;
}

async function serve(state: ClusterState, handler: CallHandler): Promise<void> {
  const control = await serveControl(state, handler);
  onTestFinished(() => control.close());
}

describe('the control socket', () => {
  it('delivers events and then the result', async () => {
    const state = newState();
    await serve(state, (request, context) => {
      context.emit({ step: 1 });
      context.emit({ step: 2 });
      return Promise.resolve({ echoed: request.params['word'], method: request.method });
    });
    const events: unknown[] = [];

    const result = await callKeeper(
      state,
      'echo',
      { word: 'hello' },
      { onEvent: (event) => events.push(event) },
    );

    expect(result).toEqual({ echoed: 'hello', method: 'echo' });
    expect(events).toEqual([{ step: 1 }, { step: 2 }]);
  });

  it('preserves the code, remedies and details of an error', async () => {
    const state = newState();
    const options = { remedies: ['do this'], details: { node: 'n1' } };
    await serve(state, () =>
      Promise.reject(new ClusterError('E_UNKNOWN_NODE', 'no node "x"', options)),
    );

    const error = await callKeeper(state, 'act').catch((thrown: unknown) => thrown);

    expect(error).toBeInstanceOf(ClusterError);
    expect(error).toMatchObject({ code: 'E_UNKNOWN_NODE', message: 'no node "x"', ...options });
  });

  it('rejects an oversized request and names the limit', async () => {
    const state = newState();
    await serve(state, () => Promise.resolve('accepted'));
    const send = (length: number) => callKeeper(state, 'dev', { text: 'x'.repeat(length) });

    expect(await send(4_000_000)).toBe('accepted');
    await expect(send(5_000_000)).rejects.toMatchObject({
      code: 'E_FAILED',
      message: 'the "dev" request to the cluster daemon is larger than the limit of 4 MiB',
    });
  });

  it('suggests a restart when an older daemon lacks a method', async () => {
    const state = newState();
    await serve(state, ({ method }) =>
      Promise.reject(new Error(`the keeper knows no method ${method}`)),
    );

    await expect(callKeeper(state, 'watch')).rejects.toMatchObject({
      message: expect.stringContaining('it was started by a different version of Corral') as string,
      remedies: [expect.stringContaining('corral stop && corral start') as string],
    });
  });

  it('disconnects a caller that does not read its events', async () => {
    const state = newState();
    const released = new Promise<void>((resolve) => {
      void serve(state, async (_request, context) => {
        context.signal.addEventListener('abort', () => resolve());
        while (!context.signal.aborted) {
          context.emit('x'.repeat(1024 * 1024));
          await new Promise(setImmediate);
        }
      });
    });
    await expect.poll(() => hasKeeper(state)).toBe(true);

    const stopped = connect({ path: state.socketPath() });
    onTestFinished(() => void stopped.destroy());
    stopped.write(`${JSON.stringify({ secret: state.secret(), method: 'watch' })}\n`);

    await released;
  });

  it('wraps an unexpected error as E_FAILED', async () => {
    const state = newState();
    await serve(state, () => Promise.reject(new Error('broken')));

    await expect(callKeeper(state, 'act')).rejects.toMatchObject({
      code: 'E_FAILED',
      message: 'broken',
    });
  });

  it('aborts the handler when the caller disconnects', async () => {
    const state = newState();
    const caller = new AbortController();
    const gone = new Promise<string>((resolve) => {
      void serve(state, (_request, { signal }) => {
        caller.abort(new Error('Ctrl-C'));
        return new Promise(() => {
          signal.addEventListener('abort', () => resolve((signal.reason as Error).message));
        });
      });
    });
    await expect.poll(() => hasKeeper(state)).toBe(true);

    const call = callKeeper(state, 'boot', {}, { signal: caller.signal });

    await expect(call).rejects.toThrow('cancelled');
    expect(await gone).toBe('the caller is gone');
  });

  it('sends nothing if the signal is already aborted', async () => {
    const state = newState();
    const handled: string[] = [];
    await serve(state, ({ method }) => {
      handled.push(method);
      return Promise.resolve(null);
    });

    const call = callKeeper(state, 'dev', {}, { signal: AbortSignal.abort() });

    await expect(call).rejects.toThrow('cancelled');
    await callKeeper(state, 'status');
    expect(handled).toEqual(['status']);
  });

  it.each([
    ['a wrong secret', `${JSON.stringify({ secret: 'guess', method: 'shutdown', params: {} })}\n`],
    ['invalid JSON', 'shutdown now\n'],
    ['JSON that is not a request', '[1,2]\n'],
    ['an oversized line', 'x'.repeat(5 * 1024 * 1024)],
  ])('closes the connection on %s and keeps serving', async (_what, line) => {
    const state = newState();
    const handled: string[] = [];
    await serve(state, ({ method }) => {
      handled.push(method);
      return Promise.resolve(null);
    });

    const stranger = connect({ path: state.socketPath() });
    stranger.on('error', () => undefined);
    const closed = new Promise((resolve) => stranger.on('close', resolve));
    let heard = '';
    stranger.on('data', (data: Buffer) => (heard += data.toString()));
    stranger.write(line);
    await closed;
    await callKeeper(state, 'status');

    expect(heard).toBe('');
    expect(handled).toEqual(['status']);
  });

  it('writes a new secret on each start, readable only by its owner', async () => {
    const state = newState();
    const first = await serveControl(state, () => Promise.resolve(1));
    const before = state.secret();
    await first.close();

    await serve(state, () => Promise.resolve(2));

    expect(state.secret()).toMatch(/^[0-9a-f]{32}$/);
    expect(state.secret()).not.toBe(before);
    expect(statSync(join(state.folder, 'secret')).mode & 0o777).toBe(0o600);
    expect(await callKeeper(state, 'status')).toBe(2);
  });

  it('accepts older clients that send the secret without a handshake', async () => {
    const state = newState();
    await serve(state, ({ method }) => Promise.resolve(method));

    const command = connect({ path: state.socketPath() });
    command.write(`${JSON.stringify({ secret: state.secret(), method: 'status', params: {} })}\n`);

    expect(JSON.parse(await text(command))).toEqual({ kind: 'result', result: 'status' });
  });

  it('acts as a lock against a second daemon for the same cluster', async () => {
    const state = newState();
    await serve(state, () => Promise.resolve(null));

    const secret = state.secret();

    await expect(serveControl(state, () => Promise.resolve(null))).rejects.toThrow('EADDRINUSE');
    expect(state.secret()).toBe(secret);
    expect(await hasKeeper(state)).toBe(true);
  });

  it('reports E_KEEPER_GONE with remedies when no daemon is running', async () => {
    const state = newState();

    const error = await callKeeper(state, 'status').catch((thrown: unknown) => thrown);

    expect(await hasKeeper(state)).toBe(false);
    expect(error).toMatchObject({ code: 'E_KEEPER_GONE' });
    expect((error as ClusterError).message).toContain(
      'the cluster daemon is not running for the cluster in',
    );
    expect((error as ClusterError).remedies).toEqual([
      'corral start demo  # restarts the cluster',
      'corral down demo  # removes it',
    ]);
  });
});

describe('an impostor listening on the control socket', () => {
  const secret = 'f00d'.repeat(8);

  async function listen(onLine: (socket: Socket) => void) {
    const state = newState();
    writeFileSync(join(state.folder, 'secret'), `${secret}\n`);
    const heard: string[] = [];
    const program = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.on('data', (data) => {
        heard.push(data.toString());
        onLine(socket);
      });
    });
    await new Promise<void>((resolve) => program.listen({ path: state.socketPath() }, resolve));
    onTestFinished(() => void program.close());
    return { state, heard };
  }

  it.each<[string, (socket: Socket) => void]>([
    ['closes the connection', (socket) => socket.destroy()],
    ['forges the handshake proof', (socket) => socket.write(`{"proof":"${'0'.repeat(64)}"}\n`)],
    [
      'sends a result without a handshake',
      (socket) => socket.write('{"kind":"result","result":1}\n'),
    ],
    ['sends invalid JSON', (socket) => socket.write('hello\n')],
  ])('receives neither the secret nor the command when it %s', async (_what, onLine) => {
    const { state, heard } = await listen(onLine);

    await expect(callKeeper(state, 'status')).rejects.toMatchObject({
      code: 'E_FAILED',
      message: expect.stringContaining('no command was sent to it') as string,
    });

    expect(heard).toHaveLength(1);
    expect(heard.join('')).not.toContain(secret);
    expect(heard.join('')).not.toContain('status');
  });
});

/**
 * A script that imitates the daemon of the first releases, which expects the secret in the request
 * and has no handshake.
 */
const releasedKeeper = `
const { createServer } = require('node:net');
const { readFileSync } = require('node:fs');
const [folder, path] = process.argv.slice(2);
const secret = readFileSync(folder + '/secret', 'utf8').trim();
const server = createServer((socket) => {
  socket.on('error', () => undefined);
  socket.on('data', (line) => {
    const call = JSON.parse(line);
    if (call.secret !== secret) return socket.destroy();
    socket.end(JSON.stringify({ kind: 'result', result: call.method }) + '\\n');
  });
});
server.listen({ path: '\\0' + path }, () => console.log('here'));
`;

it('sends the secret to a legacy daemon only if its command line matches', async () => {
  const state = newState();
  writeFileSync(join(state.folder, 'secret'), `${'f00d'.repeat(8)}\n`);
  const program = join(temporaryFolder(), 'keeper.cjs');
  writeFileSync(program, releasedKeeper);
  const start = async (folder: string) => {
    const words = [program, folder, state.socketPath().slice(1)];
    const keeper = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void keeper.kill('SIGKILL'));
    await once(keeper.stdout, 'data');
    return keeper;
  };

  const keeper = await start(state.folder);
  expect(await callKeeper(state, 'status')).toBe('status');
  keeper.kill();
  await once(keeper, 'exit');
  await start(`${state.folder}/.`);
  await expect(callKeeper(state, 'status')).rejects.toThrow('no command was sent to it');
});
