import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import type { Server } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { rawFetch } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { inheritedSockets, serve } from '../../src/fleetd/sockets.js';
import { parseListenAddress } from '../../src/fleetd/config.js';
import type { ListenAddress } from '../../src/fleetd/sockets.js';
import { createTempDir } from '../support/temp-dir.js';

/** A server that inherits its socket, as if systemd had started it. */
const inheritingServerScript = `
  import { inheritedSockets, serve } from '${import.meta.dirname}/../../dist/fleetd/sockets.js';
  const environment = { LISTEN_FDS: '1', LISTEN_PID: String(process.pid) };
  await serve((_, response) => response.end('fleet'), inheritedSockets(environment, process.pid));
  console.log('ready');
`;

async function startServers(...addresses: readonly ListenAddress[]): Promise<readonly Server[]> {
  const servers = await serve((_, response) => response.end('fleet'), addresses);
  onTestFinished(() => servers.forEach((server) => void server.close()));
  return servers;
}

describe('listen addresses', () => {
  it.each([
    ['unix:///run/fleet.sock', { path: '/run/fleet.sock' }],
    ['http://[::1]:80', { host: '::1', port: 80 }],
    ['http://127.0.0.1:49153/', { host: '127.0.0.1', port: 49_153 }],
    ['unix://run/fleet.sock', undefined],
    ['127.0.0.1:49153', undefined],
    ['http://127.0.0.1:70000', undefined],
  ])('parses %s', (text, expected) => {
    expect(parseListenAddress(text)).toEqual(expected);
  });

  it('inherits sockets from systemd only if they are meant for this process', () => {
    const environment = { LISTEN_FDS: '2', LISTEN_PID: '7' };

    expect(inheritedSockets(environment, 7)).toEqual([{ fd: 3 }, { fd: 4 }]);
    expect(inheritedSockets(environment, 8)).toEqual([]);
    expect(inheritedSockets({}, 7)).toEqual([]);
  });
});

describe('serve', () => {
  it('listens on a world-accessible Unix socket and on a TCP port', async () => {
    const path = join(createTempDir(), 'new', 'fleet.sock');

    const [, tcpServer] = await startServers({ path }, { host: '127.0.0.1', port: 0 });

    const { port } = tcpServer!.address() as AddressInfo;
    expect((await rawFetch('http://fleetd', { socketPath: path })).body).toBe('fleet');
    expect((await rawFetch(`http://127.0.0.1:${port}`)).body).toBe('fleet');
    expect(statSync(path).mode & 0o666).toBe(0o666);
  });

  it('listens on an inherited socket', async () => {
    const parentServer = createServer();
    await new Promise<void>((resolve) => parentServer.listen(0, '127.0.0.1', resolve));
    const { port } = parentServer.address() as AddressInfo;
    const { fd } = (parentServer as unknown as { readonly _handle: { readonly fd: number } })
      ._handle;
    const child = spawn(
      process.execPath,
      ['--input-type=module', '--eval', inheritingServerScript],
      {
        stdio: ['ignore', 'pipe', 'inherit', fd],
      },
    );
    onTestFinished(async () => {
      const exited = once(child, 'exit');
      child.kill('SIGKILL');
      await exited;
    });
    await once(child.stdout as Readable, 'data');
    parentServer.close();

    expect((await rawFetch(`http://127.0.0.1:${port}`)).body).toBe('fleet');
  });

  it('rejects a path on which another program is listening', async () => {
    const path = join(createTempDir(), 'fleet.sock');
    await startServers({ path });

    await expect(startServers({ path })).rejects.toMatchObject({
      code: 'E_FLEETD_CONFIG',
      message: `cannot listen on ${path}: another program is listening there`,
    });
  });
});
