// Tests the daemon's control socket: authentication, and how results, events and errors reach the
// caller.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { daemonLock, serveCalls } from '@corral/kit';
import type { CallHandler } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ClusterError } from '../../../src/model/errors.js';
import {
  sendControlCall,
  isDaemonListening,
  serveControlSocket,
} from '../../../src/daemon/rpc/control-socket.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { createTempDir } from '../../support/temp-dir.js';

function createState(): ClusterState {
  const home = createTempDir();
  const state = new ClusterState(home, 'demo');
  mkdirSync(state.dir, { recursive: true });
  return state;
}

async function serve(state: ClusterState, handler: CallHandler): Promise<void> {
  const server = await serveControlSocket(state, handler);
  onTestFinished(() => server.close());
}

describe('the control socket', () => {
  it('delivers events and then the result', async () => {
    const state = createState();
    await serve(state, (request, context) => {
      context.emit({ step: 1 });
      context.emit({ step: 2 });
      return Promise.resolve({ echoed: request.params['word'], method: request.method });
    });
    const events: unknown[] = [];

    const result = await sendControlCall(
      state,
      'echo',
      { word: 'hello' },
      { onEvent: (event) => events.push(event) },
    );

    expect(result).toEqual({ echoed: 'hello', method: 'echo' });
    expect(events).toEqual([{ step: 1 }, { step: 2 }]);
  });

  it('preserves the code, remedies and details of an error', async () => {
    const state = createState();
    const options = { remedies: ['do this'], details: { node: 'n1' } };
    await serve(state, () =>
      Promise.reject(new ClusterError('E_UNKNOWN_NODE', 'no node "x"', options)),
    );

    const error = await sendControlCall(state, 'act').catch((thrown: unknown) => thrown);

    expect(error).toBeInstanceOf(ClusterError);
    expect(error).toMatchObject({ code: 'E_UNKNOWN_NODE', message: 'no node "x"', ...options });
  });

  it('rejects an oversized request and names the limit', async () => {
    const state = createState();
    await serve(state, () => Promise.resolve('accepted'));
    const send = (length: number) => sendControlCall(state, 'dev', { text: 'x'.repeat(length) });

    expect(await send(4_000_000)).toBe('accepted');
    await expect(send(5_000_000)).rejects.toMatchObject({
      code: 'E_FAILED',
      message: 'the "dev" request to the cluster daemon is larger than the limit of 4 MiB',
    });
  });

  it('disconnects a caller that does not read its events', async () => {
    const state = createState();
    const aborted = new Promise<void>((resolve) => {
      void serve(state, async (_request, context) => {
        context.signal.addEventListener('abort', () => resolve());
        while (!context.signal.aborted) {
          context.emit('x'.repeat(1024 * 1024));
          await new Promise(setImmediate);
        }
      });
    });
    await expect.poll(() => isDaemonListening(state)).toBe(true);

    const stalledClient = connect({ path: state.socketPath() });
    onTestFinished(() => void stalledClient.destroy());
    stalledClient.write(`${JSON.stringify({ secret: state.secret(), method: 'watch' })}\n`);

    await aborted;
  });

  it('wraps an unexpected error as E_FAILED', async () => {
    const state = createState();
    await serve(state, () => Promise.reject(new Error('broken')));

    await expect(sendControlCall(state, 'act')).rejects.toMatchObject({
      code: 'E_FAILED',
      message: 'broken',
    });
  });

  it('aborts the handler when the caller disconnects', async () => {
    const state = createState();
    const abortController = new AbortController();
    const abortReason = new Promise<string>((resolve) => {
      void serve(state, (_request, { signal }) => {
        abortController.abort(new Error('Ctrl-C'));
        return new Promise(() => {
          signal.addEventListener('abort', () => resolve((signal.reason as Error).message));
        });
      });
    });
    await expect.poll(() => isDaemonListening(state)).toBe(true);

    const call = sendControlCall(state, 'boot', {}, { signal: abortController.signal });

    await expect(call).rejects.toThrow('cancelled');
    expect(await abortReason).toBe('the caller is gone');
  });

  it('sends nothing if the signal is already aborted', async () => {
    const state = createState();
    const handledMethods: string[] = [];
    await serve(state, ({ method }) => {
      handledMethods.push(method);
      return Promise.resolve(null);
    });

    const call = sendControlCall(state, 'dev', {}, { signal: AbortSignal.abort() });

    await expect(call).rejects.toThrow('cancelled');
    await sendControlCall(state, 'status');
    expect(handledMethods).toEqual(['status']);
  });

  it.each([
    ['a wrong secret', `${JSON.stringify({ secret: 'guess', method: 'shutdown', params: {} })}\n`],
    ['invalid JSON', 'shutdown now\n'],
    ['JSON that is not a request', '[1,2]\n'],
    ['an oversized line', 'x'.repeat(5 * 1024 * 1024)],
  ])('closes the connection on %s and keeps serving', async (_label, line) => {
    const state = createState();
    const handledMethods: string[] = [];
    await serve(state, ({ method }) => {
      handledMethods.push(method);
      return Promise.resolve(null);
    });

    const client = connect({ path: state.socketPath() });
    client.on('error', () => undefined);
    const closed = new Promise((resolve) => client.on('close', resolve));
    let received = '';
    client.on('data', (data: Buffer) => (received += data.toString()));
    client.write(line);
    await closed;
    await sendControlCall(state, 'status');

    expect(received).toBe('');
    expect(handledMethods).toEqual(['status']);
  });

  it('writes a new secret on each start, to a file that only its owner can read', async () => {
    const state = createState();
    const firstServer = await serveControlSocket(state, () => Promise.resolve(1));
    const oldSecret = state.secret();
    await firstServer.close();

    await serve(state, () => Promise.resolve(2));

    expect(state.secret()).toMatch(/^\d+-[0-9a-f]{28,}$/);
    expect(state.secret()).not.toBe(oldSecret);
    expect(statSync(join(state.dir, 'secret')).mode & 0o777).toBe(0o600);
    expect(await sendControlCall(state, 'status')).toBe(2);
  });

  it('accepts older clients that send the secret without a handshake', async () => {
    const state = createState();
    await serve(state, ({ method }) => Promise.resolve(method));

    const client = connect({ path: state.socketPath() });
    client.write(`${JSON.stringify({ secret: state.secret(), method: 'status', params: {} })}\n`);

    expect(JSON.parse(await text(client))).toEqual({ kind: 'result', result: 'status' });
  });

  it('acts as a lock against a second daemon for the same cluster', async () => {
    const state = createState();
    await serve(state, () => Promise.resolve(null));

    const secret = state.secret();

    await expect(serveControlSocket(state, () => Promise.resolve(null))).rejects.toThrow(
      'EADDRINUSE',
    );
    expect(state.secret()).toBe(secret);
    expect(await isDaemonListening(state)).toBe(true);
  });

  it('reports E_KEEPER_GONE with remedies when no daemon is running', async () => {
    const state = createState();

    const error = await sendControlCall(state, 'status').catch((thrown: unknown) => thrown);

    expect(await isDaemonListening(state)).toBe(false);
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

describe('a daemon of an older revision', () => {
  async function serveOutdated() {
    const state = createState();
    const secret = `8-${'f'.repeat(30)}`;
    const methods: string[] = [];
    const lock = daemonLock(state.dir).acquire();
    const handler: CallHandler = ({ method }) => Promise.resolve(methods.push(method));
    const server = await serveCalls(state.socketPath(), handler, { secret });
    onTestFinished(() => server.close().then(() => lock.release()));
    state.writeSecret(secret);
    return { state, methods };
  }

  it.each(['inject', 'addNode', 'dev'])(
    'never gets "%s", whose parameters it may ignore',
    async (call) => {
      const { state, methods } = await serveOutdated();

      await expect(sendControlCall(state, call)).rejects.toMatchObject({
        code: 'E_FAILED',
        message: `cannot send "${call}" to the daemon of "demo", which an older release of Corral started`,
        remedies: [expect.stringContaining('corral status -n demo'), expect.anything()],
      });
      expect(methods).toEqual([]);
    },
  );

  it('gets the calls that list, export, stop and replace it', async () => {
    const { state, methods } = await serveOutdated();
    const calls = ['undoing', 'heal', 'shutdown', 'status', 'faults', 'events'];

    for (const call of calls) await sendControlCall(state, call);

    expect(methods).toEqual(calls);
  });

  it('is reported as gone once it has exited', async () => {
    const state = createState();
    state.writeSecret(`8-${'f'.repeat(30)}`);

    await expect(sendControlCall(state, 'inject')).rejects.toMatchObject({ code: 'E_KEEPER_GONE' });
  });
});

describe('an impostor listening on the control socket', () => {
  const secret = 'f00d'.repeat(8);

  async function startImpostor(onData: (socket: Socket) => void) {
    const state = createState();
    writeFileSync(join(state.dir, 'secret'), `${secret}\n`);
    const received: string[] = [];
    const impostor = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.on('data', (data) => {
        received.push(data.toString());
        onData(socket);
      });
    });
    await new Promise<void>((resolve) => impostor.listen({ path: state.socketPath() }, resolve));
    onTestFinished(() => void impostor.close());
    return { state, received };
  }

  it.each<[string, (socket: Socket) => void]>([
    ['closes the connection', (socket) => socket.destroy()],
    ['forges the handshake proof', (socket) => socket.write(`{"proof":"${'0'.repeat(64)}"}\n`)],
    [
      'sends a result without a handshake',
      (socket) => socket.write('{"kind":"result","result":1}\n'),
    ],
    ['sends invalid JSON', (socket) => socket.write('hello\n')],
  ])('receives neither the secret nor the command when it %s', async (_label, onData) => {
    const { state, received } = await startImpostor(onData);

    await expect(sendControlCall(state, 'status')).rejects.toMatchObject({
      code: 'E_FAILED',
      message: expect.stringContaining('no command was sent to it') as string,
    });

    expect(received).toHaveLength(1);
    expect(received.join('')).not.toContain(secret);
    expect(received.join('')).not.toContain('status');
  });
});

/** Imitates the daemon of the first releases, which expects the secret in the request and has no handshake. */
const legacyDaemonSource = `
const { createServer } = require('node:net');
const { readFileSync } = require('node:fs');
const [dir, path] = process.argv.slice(2);
const secret = readFileSync(dir + '/secret', 'utf8').trim();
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

it("sends the secret to a legacy daemon only if the daemon's command line contains the exact cluster directory", async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'legacy daemons ran only on Linux');
  const state = createState();
  writeFileSync(join(state.dir, 'secret'), `${'f00d'.repeat(8)}\n`);
  const script = join(createTempDir(), 'daemon.cjs');
  writeFileSync(script, legacyDaemonSource);
  const startDaemon = async (dir: string) => {
    const args = [script, dir, state.socketPath().slice(1)];
    const daemon = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void daemon.kill('SIGKILL'));
    await once(daemon.stdout, 'data');
    return daemon;
  };

  const daemon = await startDaemon(state.dir);
  expect(await sendControlCall(state, 'status')).toBe('status');
  daemon.kill();
  await once(daemon, 'exit');
  await startDaemon(`${state.dir}/.`);
  await expect(sendControlCall(state, 'status')).rejects.toThrow('no command was sent to it');
});

it('waits for a daemon that holds the lock but accepts no connections yet', async ({ skip }) => {
  skip(process.platform === 'linux', 'on Linux, the socket is the lock');
  const state = createState();
  const lock = daemonLock(state.dir).acquire();

  const response = sendControlCall(state, 'status');
  expect(await isDaemonListening(state)).toBe(true);
  lock.release();
  const server = await serveControlSocket(state, () => Promise.resolve('late'));
  onTestFinished(() => server.close());

  expect(await response).toBe('late');
});
