// Tests traffic between the containers of two nodes, in a network of Linux namespaces.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { NameSpace, end, hasNameSpaces } from '../support/name-spaces.js';

const programs = join(import.meta.dirname, '../../../../node_modules/.bin');
const patience = { timeout: 30_000, interval: 50 };
const store = 'http://10.0.0.254:2379';

/**
 * Replies to each client with the client's address. A client that times out resets its connection,
 * which must not crash the server.
 */
const server = `require("net")
  .createServer((socket) => socket.on("error", () => {}).end(socket.remoteAddress))
  .listen(80, "0.0.0.0")`;
const client = 'exec 3<>/dev/tcp/$0/80 && cat <&3';

type Node = {
  readonly machine: NameSpace;
  readonly container: NameSpace;
  readonly file: string;
  daemon?: ReturnType<NameSpace['start']>;
  log: string;
};

describe.runIf(hasNameSpaces('packets between the containers of two nodes'))(
  'container networking',
  () => {
    let folder: string;
    let hub: NameSpace;
    const nodes: Node[] = [];

    const etcdctl = (...words: readonly string[]): Promise<string> =>
      hub.run(join(programs, 'etcdctl'), '--endpoints', store, ...words);

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'corral-flannel-'));
      hub = await NameSpace.create();
      await hub.ip(
        'link add lan type bridge',
        'address add 10.0.0.254/24 dev lan',
        'link set lan up',
      );
      hub.start([
        join(programs, 'etcd2'),
        '--data-dir',
        join(folder, 'store'),
        '--listen-client-urls',
        store,
        '--advertise-client-urls',
        store,
      ]);
      hub.start([process.execPath, '-e', server]);
      for (const number of [1, 2]) {
        const machine = await NameSpace.create();
        const container = await NameSpace.create();
        await hub.connect(`port${number}`, machine, 'eth0');
        await hub.ip(`link set port${number} master lan up`);
        await machine.connect('port', container, 'eth0');
        await machine.ip(
          `address add 10.0.0.${number}/24 dev eth0`,
          'link set eth0 up',
          'link add docker0 type bridge',
          'link set port master docker0 up',
        );
        // Drop forwarded packets by default, as Docker does.
        await machine.run('iptables', '-P', 'FORWARD', 'DROP');
        container.start([process.execPath, '-e', server]);
        nodes.push({ machine, container, file: join(folder, `subnet-${number}`), log: '' });
      }
    });

    afterAll(async () => {
      for (const { machine, container } of nodes) {
        await container[Symbol.asyncDispose]();
        await machine[Symbol.asyncDispose]();
      }
      await hub[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true });
    });

    /** Starts flanneld on both nodes, and assigns addresses to their containers as Docker does. */
    async function begin(backend: object, ...words: readonly string[]): Promise<readonly string[]> {
      const config = JSON.stringify({ Network: '10.1.0.0/16', Backend: backend });
      await vi.waitFor(() => etcdctl('set', '/coreos.com/network/config', config), patience);
      return Promise.all(nodes.map((node) => startNode(node, words)));
    }

    /** Starts flanneld on the node and returns its container's address. */
    async function startNode(node: Node, more: readonly string[]): Promise<string> {
      const { machine, container, file } = node;
      rmSync(file, { force: true });
      const words = ['--iface=eth0', `--etcd-endpoints=${store}`, `--subnet-file=${file}`, ...more];
      node.daemon = machine.start([join(programs, 'flanneld'), ...words]);
      node.daemon.stderr.on('data', (text: Buffer) => (node.log += text.toString('utf8')));
      const gateway = await vi.waitFor(() => {
        const [, address = ''] = /SUBNET=(.*)\/24/.exec(readFileSync(file, 'utf8')) ?? [];
        return address;
      }, patience);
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

    async function stop(): Promise<void> {
      for (const { daemon } of nodes) if (daemon !== undefined) await end(daemon, 'SIGTERM');
    }

    /** Returns the container's source address as the server at `host` sees it. */
    const addressAt = (container: NameSpace, host: string): Promise<string> =>
      container.run('timeout', '1', 'bash', '-c', client, host);

    async function expectTraffic(addresses: readonly string[]): Promise<void> {
      for (const [index, { container }] of nodes.entries()) {
        await vi.waitFor(async () => {
          expect(await addressAt(container, addresses[1 - index] ?? '')).toBe(addresses[index]);
        }, patience);
      }
    }

    const routesOf = ({ machine }: Node): Promise<string> => machine.run('ip', 'route');

    it('carries traffic over vxlan, even while flanneld is down', async () => {
      const addresses = await begin({ Type: 'vxlan' });
      await expectTraffic(addresses);

      await stop();

      await expectTraffic(addresses);
    });

    it("keeps the MAC of another flanneld's device, and logs a cleanup command for switching back", async () => {
      const [node] = nodes;
      if (node === undefined) return;
      const mac = 'aa:67:33:04:55:c2';
      const device = (): Promise<string> => node.machine.run('ip', 'link', 'show', 'flannel.1');
      await node.machine.ip(
        'link del flannel.1',
        `link add flannel.1 address ${mac} type vxlan id 1 dev eth0 local 10.0.0.1 dstport 8472 nolearning`,
        'link set flannel.1 up',
      );

      await expectTraffic(await begin({ Type: 'vxlan' }));
      expect(await device()).toContain(mac);
      await stop();
      const [, command = ''] = /"command":"([^"]*)"/.exec(node.log.slice(-1_000)) ?? [];
      await node.machine.run('sh', '-c', command);

      expect(await node.machine.run('ip', 'neigh', 'show', 'nud', 'permanent')).toBe('');
      expect(await routesOf(node)).not.toContain('proto 168');
      expect(await device()).toContain(mac);
    });

    it('carries traffic over host-gw, and removes what vxlan left behind', async () => {
      const addresses = await begin({ Type: 'host-gw' }, '--ip-masq', '--clean-exit');
      await expectTraffic(addresses);

      for (const node of nodes) {
        expect(await routesOf(node)).toMatch(
          /^10\.1\.\d+\.0\/24 via 10\.0\.0\.\d dev eth0 proto 168 $/m,
        );
        expect(await node.machine.run('ip', 'link')).not.toContain('flannel');
      }
    });

    it("masquerades containers behind their node's address for outside hosts", async () => {
      const [node] = nodes;
      if (node === undefined) return;
      await vi.waitFor(async () => {
        expect(await addressAt(node.container, '10.0.0.254')).toBe('10.0.0.1');
      }, patience);
    });

    it('keeps a route to a node only while it has a lease', async () => {
      const [node] = nodes;
      if (node === undefined) return;
      const lease = '/coreos.com/network/subnets/10.1.0.0-24';
      await etcdctl('set', lease, '{"PublicIP":"10.0.0.9","BackendType":"host-gw"}');
      await vi.waitFor(async () => {
        expect(await routesOf(node)).toContain('10.1.0.0/24 via 10.0.0.9');
      }, patience);

      await etcdctl('rm', lease);

      await vi.waitFor(async () => {
        expect(await routesOf(node)).not.toContain('10.1.0.0/24');
      }, patience);
    });

    it('leaves no routes or rules behind with --clean-exit', async () => {
      await stop();

      for (const node of nodes) {
        expect(await routesOf(node)).not.toContain('proto 168');
        expect(await node.machine.run('iptables-save')).not.toContain('CORRAL');
        expect(node.log).not.toContain('"level":"error"');
      }
    });
  },
);
