// Tests the fallback from systemd's socket to systemctl. The container tests use a real socket.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { localSystemdUnitManager } from '../../src/manager/local-systemd.js';
import type { ProgramRunner } from '../../src/processes/run-program.js';
import { waitUntil } from '../test-node.js';

const malformedMessage = `l\x02\0\x01${'\0'.repeat(8)}\x08\0\0\0\x01\x01?${'\0'.repeat(5)}`;

it.each([
  ['is missing', undefined],
  ['rejects the user', 'REJECTED\r\n'],
  ['sends a malformed message', `OK 0\r\n${malformedMessage}`],
])('polls systemctl if the socket %s', async (_, response) => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-units-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'private');
  if (response !== undefined) {
    const server = createServer((socket) => socket.once('data', () => socket.write(response)));
    onTestFinished(() => void server.close());
    await once(server.listen(path), 'listening');
  }
  let subState = 'running';
  const run: ProgramRunner = (_program, args) => {
    const output = args.includes('list-units')
      ? `a.service loaded active ${subState}\n`
      : `Id=a.service\nLoadState=loaded\nActiveState=active\nSubState=${subState}\n`;
    return Promise.resolve({ code: 0, output });
  };
  const clock = new ManualClock();
  const changes: string[] = [];
  const units = localSystemdUnitManager(path, run, clock);
  onTestFinished(units.onChange((unit) => changes.push(unit.subState)));
  await waitUntil('the first state', () => changes.length === 1);

  subState = 'exited';
  await clock.advance(1_000);
  await waitUntil('the change', () => changes.length === 2);

  expect(changes).toEqual(['running', 'exited']);
});
