// Tests the detection of fixed ports, on which two copies of a process would collide.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { freePort } from '../src/machine/ports.js';
import { fixedPortsOf } from '../src/machine/processes.js';

async function listenAt(port: number): Promise<number> {
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

it("finds a process's fixed listening ports, but not its ephemeral ones", async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux has /proc');
  const [named, chosen] = [await listenAt(await freePort()), await listenAt(0)];

  expect(fixedPortsOf(process.pid)).toContain(named);
  expect(fixedPortsOf(process.pid)).not.toContain(chosen);
  expect(fixedPortsOf(process.ppid)).not.toContain(named);
});
