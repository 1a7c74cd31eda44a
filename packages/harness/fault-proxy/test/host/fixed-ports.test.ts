// Tests the detection of fixed ports, on which two copies of a process would collide.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { findFreePort } from '../../src/host/ports.js';
import { findFixedPorts } from '../../src/host/processes.js';

async function listenOn(port: number): Promise<number> {
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

it("finds a process's fixed listening ports, but not its ephemeral ones", async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux has /proc');
  const [fixedPort, ephemeralPort] = [await listenOn(await findFreePort()), await listenOn(0)];

  expect(findFixedPorts(process.pid)).toContain(fixedPort);
  expect(findFixedPorts(process.pid)).not.toContain(ephemeralPort);
  expect(findFixedPorts(process.ppid)).not.toContain(fixedPort);
});
