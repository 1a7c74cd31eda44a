// Tests which port of a range is published.
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { Listener } from '@corral/kit';
import { expect, it, onTestFinished, vi } from 'vitest';
import { chooseHostPorts } from '../../../src/client/compose/host-ports.js';
import type { HostPortOptions } from '../../../src/client/compose/host-ports.js';

async function occupyPort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** Each range belongs to one worker. The ports in `own` count as free, so that no test depends on a real free port. */
function choose(
  ranges: readonly (readonly number[])[],
  own: readonly number[],
  storedRules: HostPortOptions['storedRules'] = [],
): Promise<readonly string[]> {
  return chooseHostPorts(
    ranges.map((hostPorts, i) => ({ target: `w${i + 1}`, port: 80, hostPorts })),
    { storedRules, heldPorts: { own, others: [7999] }, warn: () => undefined },
  );
}

it('skips the ports of other programs and clusters', async () => {
  expect(await choose([[await occupyPort(), 7999, 8000]], [8000])).toEqual(['w1=8000:80']);
});

it('does not replace a port that needs root while another program listens on it', async () => {
  const port = await occupyPort();
  const denial = Object.assign(new Error('permission denied'), { code: 'EACCES' });
  const spy = vi.spyOn(Listener, 'open').mockRejectedValue(denial);
  onTestFinished(() => spy.mockRestore());

  expect(await choose([[1, port]], [])).toEqual([`w1=${port}:80`]);
});

it('spreads a range over replicas, around the single ports', async () => {
  const range = [8000, 8001, 8002];

  expect(await choose([range, range, range, [8000]], range)).toEqual([
    'w1=8001:80',
    'w2=8002:80',
    'w3=80',
    'w4=8000:80',
  ]);
});

it("keeps a node's port, although an earlier one has become free", async () => {
  const range = [8000, 8001];

  const rules = await choose([range], range, [{ target: 'w1', port: 80, hostPort: 8001 }]);

  expect(rules).toEqual(['w1=8001:80']);
});

it('keeps every earlier assignment of a range to the ports of several nodes', async () => {
  const hostPorts = [8000, 8001, 8002, 8003];
  const requests = [
    { target: 'w1', port: 80, hostPorts },
    { target: 'w1', port: 443, hostPorts },
    { target: 'w2', port: 80, hostPorts },
  ] as const;
  const assignments = hostPorts
    .flatMap((a) => hostPorts.flatMap((b) => hostPorts.map((c) => [a, b, c])))
    .filter((ports) => new Set(ports).size === requests.length);

  for (const ports of assignments) {
    const storedRules = requests.map(({ target, port }, i) => ({
      target,
      port,
      hostPort: ports[i]!,
    }));
    const heldPorts = { own: hostPorts, others: [] };

    const rules = await chooseHostPorts(requests, {
      storedRules,
      heldPorts,
      warn: () => undefined,
    });

    expect(rules).toEqual(
      storedRules.map(({ target, port, hostPort }) => `${target}=${hostPort}:${port}`),
    );
  }
});

it("does not give a node's port to an earlier node that has none yet", async () => {
  const range = [8000, 8001];

  const rules = await choose([range, range], range, [{ target: 'w2', port: 80, hostPort: 8000 }]);

  expect(rules).toEqual(['w1=8001:80', 'w2=8000:80']);
});

it('leaves a range without a free port for the boot to report', async () => {
  const ports = [await occupyPort(), await occupyPort()];

  expect(await choose([ports], [])).toEqual([`w1=${ports[0]}:80`]);
});
