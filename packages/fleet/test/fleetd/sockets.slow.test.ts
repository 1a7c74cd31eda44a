import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import type { Server } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { ask } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { inheritedPlaces, readPlace, serve } from '../../src/fleetd/sockets.js';
import type { Place } from '../../src/fleetd/sockets.js';
import { newFolder } from '../support/folder.js';

/** A server that inherits its socket, as if systemd had started it. */
const heir = `
  import { inheritedSockets, serve } from '${import.meta.dirname}/../../dist/fleetd/sockets.js';
  const environment = { LISTEN_FDS: '1', LISTEN_PID: String(process.pid) };
  await serve((_, response) => response.end('fleet'), inheritedSockets(environment, process.pid));
  console.log('ready');
`;

async function start(...places: readonly Place[]): Promise<readonly Server[]> {
  const started = await serve((_, response) => response.end('fleet'), places);
  onTestFinished(() => started.forEach((server) => void server.close()));
  return started;
}

describe('listen addresses', () => {
  it.each([
    ['unix:///run/fleet.sock', { path: '/run/fleet.sock' }],
    ['http://[::1]:80', { host: '::1', port: 80 }],
    ['http://127.0.0.1:49153/', { host: '127.0.0.1', port: 49_153 }],
    ['unix://run/fleet.sock', undefined],
    ['127.0.0.1:49153', undefined],
    ['http://127.0.0.1:70000', undefined],
  ])('parses %s', (text, place) => {
    expect(readPlace(text)).toEqual(place);
  });

  it('inherits sockets from systemd only if they are meant for this process', () => {
    const environment = { LISTEN_FDS: '2', LISTEN_PID: '7' };

    expect(inheritedPlaces(environment, 7)).toEqual([{ fd: 3 }, { fd: 4 }]);
    expect(inheritedPlaces(environment, 8)).toEqual([]);
    expect(inheritedPlaces({}, 7)).toEqual([]);
  });
});

describe('serve', () => {
  it('listens on a world-accessible Unix socket and on a TCP port', async () => {
    const path = join(newFolder(), 'new', 'fleet.sock');

    const [, onPort] = await start({ path }, { host: '127.0.0.1', port: 0 });

    const { port } = onPort!.address() as AddressInfo;
    expect((await ask('http://fleetd', { socketPath: path })).body).toBe('fleet');
    expect((await ask(`http://127.0.0.1:${port}`)).body).toBe('fleet');
    expect(statSync(path).mode & 0o777).toBe(0o777);
  });

  it('listens on an inherited socket', async () => {
    const open = createServer();
    await new Promise<void>((resolve) => open.listen(0, '127.0.0.1', resolve));
    const { port } = open.address() as AddressInfo;
    const { fd } = (open as unknown as { readonly _handle: { readonly fd: number } })._handle;
    const child = spawn(process.execPath, ['--input-type=module', '--eval', heir], {
      stdio: ['ignore', 'pipe', 'inherit', fd],
    });
    onTestFinished(async () => {
      const exited = once(child, 'exit');
      child.kill('SIGKILL');
      await exited;
    });
    await once(child.stdout as Readable, 'data');
    open.close();

    expect((await ask(`http://127.0.0.1:${port}`)).body).toBe('fleet');
  });

  it('rejects a path on which another program is listening', async () => {
    const path = join(newFolder(), 'fleet.sock');
    await start({ path });

    await expect(start({ path })).rejects.toMatchObject({
      code: 'E_FLEETD_CONFIG',
      message: `cannot listen on ${path}: another program is listening there`,
    });
  });
});
