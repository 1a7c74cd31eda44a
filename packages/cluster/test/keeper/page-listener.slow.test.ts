// Tests the dashboard listener, which owns the address and starts the server process on the first
// connection.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { poll, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { readPageAddress } from '../../src/model/home/page-address.js';
import type { PageAddress } from '../../src/model/home/page-address.js';
import { listenForPage } from '../../src/keeper/page-listener.js';
import { temporaryFolder } from '../support/folder.js';

/**
 * A fake dashboard server. It responds to each connection with its PID and the token, then reports
 * that it is idle.
 */
const server = `
let got = 0;
process.on('disconnect', () => process.exit());
process.on('message', (_message, socket) => {
  got += 1;
  socket.end(process.pid + ' ' + process.env.CORRAL_PAGE_TOKEN);
  socket.on('close', () => process.send({ idleAfter: got }));
  socket.resume();
});`;

function home(source = server): { folder: string; options: Parameters<typeof listenForPage>[0] } {
  const folder = temporaryFolder();
  const program = join(folder, 'server.cjs');
  writeFileSync(program, source);
  return {
    folder,
    options: {
      folder,
      command: [process.execPath, program],
      environment: {},
      logger: new RecordingLog(),
    },
  };
}

const visit = ({ port }: PageAddress): Promise<string> => text(connect(port, '127.0.0.1'));

it('starts the server on demand, and again after it has gone idle', async () => {
  const { folder, options } = home();
  const close = await listenForPage(options);
  onTestFinished(close);
  const address = readPageAddress(folder)!;

  const [pid = '', token] = (await visit(address)).split(' ');
  expect(token).toBe(address.token);
  const next = await poll(
    async () => {
      const [other] = (await visit(address)).split(' ');
      return other === pid ? undefined : other;
    },
    { clock: systemClock, what: 'a new server process', timeoutMs: 10_000 },
  );
  expect(next).toMatch(/^\d+$/);
});

it('closes waiting connections when the server exits', async () => {
  const { folder, options } = home('process.exit(1)');
  onTestFinished(await listenForPage(options));
  const address = readPageAddress(folder)!;

  const visits = [1, 2, 3].map(() => visit(address).catch(() => ''));
  expect(await Promise.all(visits)).toEqual(['', '', '']);
});

it('reuses its port after a restart if free, but generates a new token', async () => {
  const { folder, options } = home();
  const addresses: PageAddress[] = [];
  const restart = async (): Promise<void> => {
    (await listenForPage(options))();
    addresses.push(readPageAddress(folder)!);
  };
  await restart();
  await restart();
  const other = createServer().listen(addresses[0]!.port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  await restart();

  const [first, second, moved] = addresses;
  expect(second!.port).toBe(first!.port);
  expect(moved!.port).not.toBe(first!.port);
  expect(new Set(addresses.map(({ token }) => token)).size).toBe(3);
});
