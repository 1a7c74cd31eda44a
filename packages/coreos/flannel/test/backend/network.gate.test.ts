// Tests traffic between the containers of two nodes, in a network of Linux namespaces.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Namespace, stopProcess, hasNamespaces } from '../support/namespaces.js';

const binDir = join(import.meta.dirname, '../../../../../node_modules/.bin');
const waitOptions = { timeout: 30_000, interval: 50 };
const storeUrl = 'http://10.0.0.254:2379';

/**
 * A server that replies to each client with that client's address. It ignores socket errors,
 * because a client that times out resets its connection.
 */
const serverScript = `require("net")
  .createServer((socket) => socket.on("error", () => {}).end(socket.remoteAddress))
  .listen(80, "0.0.0.0")`;
const clientScript = 'exec 3<>/dev/tcp/$0/80 && cat <&3';

type Node = {
  readonly machine: Namespace;
  readonly container: Namespace;
  readonly file: string;
  daemon?: ReturnType<Namespace['start']>;
  log: string;
};

describe.runIf(hasNamespaces('packets between the containers of two nodes'))(
  'container networking',
  () => {
    let dir: string;
    let hub: Namespace;
    const nodes: Node[] = [];

    const etcdctl = (...args: readonly string[]): Promise<string> =>
      hub.run(join(binDir, 'etcdctl'), '--endpoints', storeUrl, ...args);

    beforeAll(async () => {
      dir = mkdtempSync(join(tmpdir(), 'corral-flannel-'));
      hub = await Namespace.create();
      await hub.ip(
        'link add lan type bridge',
        'address add 10.0.0.254/24 dev lan',
        'link set lan up',
      );
      hub.start([
        join(binDir, 'etcd2'),
        '--data-dir',
        join(dir, 'store'),
        '--listen-client-urls',
        storeUrl,
        '--advertise-client-urls',
        storeUrl,
      ]);
      hub.start([process.execPath, '-e', serverScript]);
      for (const index of [1, 2]) {
        const machine = await Namespace.create();
        const container = await Namespace.create();
        await hub.connect(`port${index}`, machine, 'eth0');
        await hub.ip(`link set port${index} master lan up`);
        await machine.connect('port', container, 'eth0');
        await machine.ip(
          `address add 10.0.0.${index}/24 dev eth0`,
          'link set eth0 up',
          'link add docker0 type bridge',
          'link set port master docker0 up',
        );
        // Drop forwarded packets by default, as Docker does.
        await machine.run('iptables', '-P', 'FORWARD', 'DROP');
        container.start([process.execPath, '-e', serverScript]);
        nodes.push({ machine, container, file: join(dir, `subnet-${index}`), log: '' });
      }
    });

    afterAll(async () => {
      for (const { machine, container } of nodes) {
        await container[Symbol.asyncDispose]();
        await machine[Symbol.asyncDispose]();
      }
      await hub[Symbol.asyncDispose]();
      rmSync(dir, { recursive: true });
    });

    /** Starts flanneld on both nodes, and assigns addresses to their containers as Docker does. */
    async function startNetwork(
      backend: object,
      ...args: readonly string[]
    ): Promise<readonly string[]> {
      const config = JSON.stringify({ Network: '10.1.0.0/16', Backend: backend });
      await vi.waitFor(() => etcdctl('set', '/coreos.com/network/config', config), waitOptions);
      return Promise.all(nodes.map((node) => startNode(node, args)));
    }

    /** Starts flanneld on the node and returns its container's address. */
    async function startNode(node: Node, extraArgs: readonly string[]): Promise<string> {
      const { machine, container, file } = node;
      rmSync(file, { force: true });
      const args = [
        '--iface=eth0',
        `--etcd-endpoints=${storeUrl}`,
        `--subnet-file=${file}`,
        ...extraArgs,
      ];
      node.daemon = machine.start([join(binDir, 'flanneld'), ...args]);
      node.daemon.stderr.on('data', (text: Buffer) => (node.log += text.toString('utf8')));
      const gateway = await vi.waitFor(() => {
        const [, address = ''] = /SUBNET=(.*)\/24/.exec(readFileSync(file, 'utf8')) ?? [];
        return address;
      }, waitOptions);
      const address = gateway.replace(/1$/, '2');
      await machine.ip(
        'address flush dev docker0',
        `address add ${gateway}/24 dev docker0`,
        'link set docker0 up',
      );
      await container.ip(
        'address flush dev eth0',
        `address add ${address}/24 dev eth0`,
        'link set eth0 up',
        `route replace default via ${gateway}`,
      );
      return address;
    }

    async function stopDaemons(): Promise<void> {
      for (const { daemon } of nodes)
        if (daemon !== undefined) await stopProcess(daemon, 'SIGTERM');
    }

    /** Returns the container's source address as the server at `host` sees it. */
    const sourceAddressSeenBy = (container: Namespace, host: string): Promise<string> =>
      container.run('timeout', '1', 'bash', '-c', clientScript, host);

    async function expectTraffic(addresses: readonly string[]): Promise<void> {
      for (const [index, { container }] of nodes.entries()) {
        await vi.waitFor(async () => {
          expect(await sourceAddressSeenBy(container, addresses[1 - index] ?? '')).toBe(
            addresses[index],
          );
        }, waitOptions);
      }
    }

    const listRoutes = ({ machine }: Node): Promise<string> => machine.run('ip', 'route');

    it('carries traffic over vxlan, even while flanneld is down', async () => {
      const addresses = await startNetwork({ Type: 'vxlan' });
      await expectTraffic(addresses);

      await stopDaemons();

      await expectTraffic(addresses);
    });

    it('keeps the MAC of a device from another flanneld, even after cleanup', async () => {
      const [node] = nodes;
      if (node === undefined) return;
      const mac = 'aa:67:33:04:55:c2';
      const device = (): Promise<string> => node.machine.run('ip', 'link', 'show', 'flannel.1');
      await node.machine.ip(
        'link del flannel.1',
        `link add flannel.1 address ${mac} type vxlan id 1 dev eth0 local 10.0.0.1 dstport 8472 nolearning`,
        'link set flannel.1 up',
      );

      await expectTraffic(await startNetwork({ Type: 'vxlan' }));
      expect(await device()).toContain(mac);
      await stopDaemons();
      const [, command = ''] = /"command":"([^"]*)"/.exec(node.log.slice(-1_000)) ?? [];
      await node.machine.run('sh', '-c', command);

      expect(await node.machine.run('ip', 'neigh', 'show', 'nud', 'permanent')).toBe('');
      expect(await listRoutes(node)).not.toContain('proto 168');
      expect(await device()).toContain(mac);
    });

    it('carries traffic over host-gw, and removes the earlier vxlan device', async () => {
      const addresses = await startNetwork({ Type: 'host-gw' }, '--ip-masq', '--clean-exit');
      await expectTraffic(addresses);

      for (const node of nodes) {
        expect(await listRoutes(node)).toMatch(
          /^10\.1\.\d+\.0\/24 via 10\.0\.0\.\d dev eth0 proto 168 $/m,
        );
        expect(await node.machine.run('ip', 'link')).not.toContain('flannel');
      }
    });

    it("uses the node's address as the source of container traffic to outside hosts", async () => {
      const [node] = nodes;
      if (node === undefined) return;
      await vi.waitFor(async () => {
        expect(await sourceAddressSeenBy(node.container, '10.0.0.254')).toBe('10.0.0.1');
      }, waitOptions);
    });

    it("adds a route when another node's lease appears, and deletes it with the lease", async () => {
      const [node] = nodes;
      if (node === undefined) return;
      const lease = '/coreos.com/network/subnets/10.1.0.0-24';
      await etcdctl('set', lease, '{"PublicIP":"10.0.0.9","BackendType":"host-gw"}');
      await vi.waitFor(async () => {
        expect(await listRoutes(node)).toContain('10.1.0.0/24 via 10.0.0.9');
      }, waitOptions);

      await etcdctl('rm', lease);

      await vi.waitFor(async () => {
        expect(await listRoutes(node)).not.toContain('10.1.0.0/24');
      }, waitOptions);
    });

    it('leaves no routes or rules behind with --clean-exit', async () => {
      await stopDaemons();

      for (const node of nodes) {
        expect(await listRoutes(node)).not.toContain('proto 168');
        expect(await node.machine.run('iptables-save')).not.toContain('CORRAL');
        expect(node.log).not.toContain('"level":"error"');
      }
    });
  },
);
