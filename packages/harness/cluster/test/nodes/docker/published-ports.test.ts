// Tests which ports of a container node are published, and at which host ports.
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isForwarded } from '../../../src/nodes/docker/forwarded-ports.js';
import {
  portsToPublish,
  publishPorts,
  publishedUrls,
  sshPort,
} from '../../../src/nodes/docker/published-ports.js';
import { reservedPorts } from '../../../src/nodes/host/reserved-ports.js';
import type { NodePlan } from '../../../src/model/plan/cluster-plan.js';
import { testPlan } from '../../support/plan.js';

const readArticleConfig = (file: string): { file: string; text: string } => ({
  file,
  text: readFileSync(join(import.meta.dirname, '../../../../../../examples/article', file), 'utf8'),
});

function planNodes(file: string | undefined, central = 1): readonly NodePlan[] {
  const cloudConfigs = file === undefined ? {} : { central: readArticleConfig(file) };
  return testPlan({ central, cloudConfigs, ignoreUnknown: true, runtime: 'docker' }).nodes;
}

describe('portsToPublish', () => {
  it('returns the client ports, the socket unit ports and the ssh port', () => {
    const [defaultPorts, legacyPorts, corePorts] = [undefined, 'central.yaml', 'core-01.yaml'].map(
      (file) => portsToPublish(planNodes(file)[0]!),
    );

    expect(defaultPorts).toEqual([2379, 22]);
    expect(legacyPorts).toEqual([2379, 4001, 22]);
    expect(corePorts).toEqual([2379, 4001, 2375, 22]);
  });

  it('uses the ssh port of a custom sshd.socket', () => {
    const [node] = planNodes(undefined);
    const withSocket = (text: string): NodePlan => ({
      ...node!,
      cloudConfig: { file: 'x', text: `#cloud-config\ncoreos:\n  units:\n${text}` },
    });
    const content = '[Socket]\\nListenStream=\\nListenStream=2222\\n';
    const withOwnSocket = withSocket(`    - {name: sshd.socket, content: "${content}"}\n`);
    const dropIn = `drop-ins: [{name: 1.conf, content: "${content}"}]`;

    expect(sshPort(node!)).toBe(22);
    expect([sshPort(withOwnSocket), portsToPublish(withOwnSocket).includes(2222)]).toEqual([
      2222,
      true,
    ]);
    expect(sshPort(withSocket(`    - {name: sshd.socket, ${dropIn}}\n`))).toBe(2222);
  });

  it('uses the port in sshd_config if sshd runs without its socket', () => {
    const [node] = planNodes(undefined);
    const settings = 'UseDNS no\\nport 2022\\n';
    const withUnits = (units: string): NodePlan => {
      const files = `write_files: [{path: /etc/ssh/sshd_config, content: "${settings}"}]`;
      const text = `#cloud-config\n${files}\ncoreos: {units: [${units}]}\n`;
      return { ...node!, cloudConfig: { file: 'x', text } };
    };
    const withSshdService = withUnits(
      '{name: sshd.socket, mask: true}, {name: sshd.service, command: start}',
    );

    expect([sshPort(withSshdService), portsToPublish(withSshdService).includes(2022)]).toEqual([
      2022,
      true,
    ]);
    expect(sshPort(withUnits(''))).toBe(22);
  });
});

describe('published ports', () => {
  it('keep the URL scheme that etcd listens on', () => {
    const text = `#cloud-config
coreos:
  etcd2:
    listen-client-urls: https://0.0.0.0:2379,http://0.0.0.0:4001
`;
    const cloudConfigs = { central: { file: 'secure.yaml', text } };
    const [node] = testPlan({ cloudConfigs, runtime: 'docker' }).nodes;

    expect(publishedUrls({ ...node!, published: { 2379: 20_001, 4001: 20_002 } })).toEqual([
      'http://127.0.0.1:20002',
      'https://127.0.0.1:20001',
    ]);
  });

  it('are stable, unique and below the ephemeral port range', async () => {
    const nodes = planNodes(undefined, 3);

    const first = await publishPorts(nodes, new Set(), { number: 2 });
    const second = await publishPorts(nodes, new Set(), { number: 2 });

    const ports = first.flatMap((node) => Object.values(node.published ?? {}));
    expect(second).toEqual(first);
    expect(new Set(ports).size).toBe(6);
    for (const port of ports) expect([port >= 20_000, port < 32_000]).toEqual([true, true]);
  });

  it('differ between clusters that do not know of each other, although none of them is in use', async () => {
    const nodes = planNodes(undefined, 5);
    const ports: number[] = [];

    for (const number of [2, 3, 250]) {
      const published = await publishPorts(nodes, new Set(), { number });
      ports.push(...published.flatMap((node) => Object.values(node.published ?? {})));
    }

    expect(new Set(ports).size).toBe(30);
    expect(Math.max(...ports)).toBeLessThan(32_000);
  });

  it('skip ports that are reserved or already in use', async () => {
    const [node] = planNodes(undefined);
    const [before] = await publishPorts([node!], new Set(), { number: 2 });
    const { '2379': reservedPort = 0, '22': listeningPort = 0 } = before?.published ?? {};
    const server = createServer();
    await new Promise<void>((resolve) =>
      server.listen({ host: '127.0.0.1', port: listeningPort }, resolve),
    );

    const [after] = await publishPorts([node!], new Set([reservedPort]), { number: 2 }).finally(
      () => server.close(),
    );

    expect(after?.published?.['2379']).not.toBe(reservedPort);
    expect(after?.published?.['22']).not.toBe(listeningPort);
  });

  it('count as forwarded only while the host accepts connections to them', async () => {
    const server = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
    const { port } = server.address() as AddressInfo;
    const node = { ...planNodes(undefined)[0]!, published: { 2379: port } };

    const whileListening = await isForwarded(node).finally(() => server.close());

    expect([whileListening, await isForwarded(node)]).toEqual([true, false]);
  });

  it.each([
    ["the system's daemon", {}, 3],
    ['a daemon in a virtual machine', { isEngineInVm: true }, 4],
  ] as const)(
    'are reserved for %s, along with the discovery port and any proxy ports',
    async (_, engineFields, count) => {
      const plan = testPlan({ runtime: 'docker' }, { discoveryPort: 20_000 });
      const nodes = await publishPorts(plan.nodes, new Set(), { ...engineFields, number: 2 });

      const ports = reservedPorts({ ...plan, nodes });

      expect(ports).toContain(20_000);
      expect(ports.size).toBe(count);
    },
  );
});
