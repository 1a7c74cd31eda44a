// Tests the dashboard listener, which holds the dashboard's port open and starts the server process
// only when the first connection arrives.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { poll, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { readDashboardAddress } from '../../src/model/state/dashboard-address.js';
import type { DashboardAddress } from '../../src/model/state/dashboard-address.js';
import { listenForDashboard } from '../../src/daemon/dashboard-listener.js';
import { createTempDir } from '../support/temp-dir.js';

/** Responds to each connection with its PID and the token, then reports that it is idle. */
const fakeServerSource = `
let connectionCount = 0;
process.on('disconnect', () => process.exit());
process.on('message', (_message, socket) => {
  connectionCount += 1;
  socket.end(process.pid + ' ' + process.env.CORRAL_PAGE_TOKEN);
  socket.on('close', () => process.send({ idleAfter: connectionCount }));
  socket.resume();
});`;

function createFixture(source = fakeServerSource): {
  dir: string;
  options: Parameters<typeof listenForDashboard>[0];
} {
  const dir = createTempDir();
  const script = join(dir, 'server.cjs');
  writeFileSync(script, source);
  return {
    dir,
    options: {
      dir,
      command: [process.execPath, script],
      environment: {},
      logger: new RecordingLog(),
    },
  };
}

const readResponse = ({ port }: DashboardAddress): Promise<string> =>
  text(connect(port, '127.0.0.1'));

it('starts the server on demand, and again after it has gone idle', async () => {
  const { dir, options } = createFixture();
  const close = await listenForDashboard(options);
  onTestFinished(close);
  const address = readDashboardAddress(dir)!;

  const [pid = '', token] = (await readResponse(address)).split(' ');
  expect(token).toBe(address.token);
  const nextPid = await poll(
    async () => {
      const [currentPid] = (await readResponse(address)).split(' ');
      return currentPid === pid ? undefined : currentPid;
    },
    { clock: systemClock, what: 'a new server process', timeoutMs: 10_000 },
  );
  expect(nextPid).toMatch(/^\d+$/);
});

it('closes waiting connections when the server exits', async () => {
  const { dir, options } = createFixture('process.exit(1)');
  onTestFinished(await listenForDashboard(options));
  const address = readDashboardAddress(dir)!;

  const responses = [1, 2, 3].map(() => readResponse(address).catch(() => ''));
  expect(await Promise.all(responses)).toEqual(['', '', '']);
});

it('keeps its port across restarts unless the port is taken, and generates a new token each time', async () => {
  const { dir, options } = createFixture();
  const addresses: DashboardAddress[] = [];
  const restart = async (): Promise<void> => {
    (await listenForDashboard(options))();
    addresses.push(readDashboardAddress(dir)!);
  };
  await restart();
  await restart();
  const portBlocker = createServer().listen(addresses[0]!.port, '127.0.0.1');
  onTestFinished(() => void portBlocker.close());
  await once(portBlocker, 'listening');
  await restart();

  const [first, second, third] = addresses;
  expect(second!.port).toBe(first!.port);
  expect(third!.port).not.toBe(first!.port);
  expect(new Set(addresses.map(({ token }) => token)).size).toBe(3);
});
