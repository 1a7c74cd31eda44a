// The cluster of the matrix, and the route to the program of each column. Both workers run app.sh as a
// unit, in a root container and in a non-root container. Only w1 has a disk. The programs on w2 are the
// clients of those on w1, so both ends of a connection are of the same kind.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster, TestSpec } from 'corral/vitest';
import { expect } from 'vitest';
import { confineNetwork, formatUnitEntry, readExample } from '../../failover/support/flannel.js';
import { Connection } from './connection.js';

const plain = { unit: 'app-plain.service', port: 7001, uid: 0 };
const root = { unit: 'app-root.service', port: 7002, uid: 0 };
const nonRoot = { unit: 'app-non-root.service', port: 7003, uid: 1000 };

export const servers = {
  Unit: plain,
  'Root container': root,
  'Non-root container': nonRoot,
  'Over flannel': nonRoot,
  'Published port': nonRoot,
};

export type Column = keyof typeof servers;
export const columns = Object.keys(servers) as readonly Column[];
export const pollOptions = { timeout: 90_000, interval: 250 };

export function createSpec(central: number): TestSpec {
  return {
    runtime: 'docker',
    central,
    workers: 2,
    failover: 'quick',
    disk: ['w1=/srv/data'],
    publish: [plain, root, nonRoot].map(({ port }) => `worker=${port}`),
    cloudConfigs: { worker: { file: 'worker.yaml', text: formatCloudConfig() } },
  };
}

/** The program of one column, on one node. */
export class Program {
  readonly cluster: Cluster;
  readonly column: Column;
  readonly #node: string;
  readonly #connections: Connection[] = [];
  #address: string;

  constructor(cluster: Cluster, node: string, column: Column) {
    this.cluster = cluster;
    this.column = column;
    this.#node = node;
    this.#address = cluster.plan.nodes.find(({ name }) => name === node)?.address ?? '';
  }

  /** Call this after each reboot, which may change a container's address. */
  async waitUntilServing(): Promise<void> {
    const fetchUser = async (): Promise<string> => {
      if (this.column === 'Over flannel') {
        const address = await this.#open(this.#node).request('address', 5_000);
        expect(address).toMatch(/^10\.1\.\d+\.\d+$/);
        this.#address = address;
      }
      return this.request('user', 5_000);
    };
    await expect.poll(fetchUser, pollOptions).toBe(String(servers[this.column].uid));
  }

  connect(): Connection {
    return this.column === 'Published port' || this.#node === 'w2'
      ? this.#open(this.#node)
      : this.#open('w2', `${this.#address}:${servers[this.column].port}`);
  }

  /** Sends one request on a new connection. */
  request(line: string, timeoutMs?: number): Promise<string> {
    const connection = this.connect();
    return connection.request(line, timeoutMs).finally(() => connection.close());
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  #open(node: string, target?: string): Connection {
    const { port } = this.cluster.published(node, servers[this.column].port);
    const connection = new Connection(port, target);
    this.#connections.push(connection);
    return connection;
  }
}

/** A proxy may start before n1, and flanneld's unit tries only once to write the network's config. */
const waitUnit = `[Service]
Type=oneshot
ExecStart=/bin/sh -c 'until curl -sf -X PUT http://127.0.0.1:2379/v2/keys/ready; do sleep 0.2; done'
`;

/** The image has only the links into /usr, which the containers mount from the node. */
const setUpUnit = `[Unit]
Requires=docker.service
After=docker.service

[Service]
Type=oneshot
ExecStart=/usr/bin/install -d -m 777 /srv/data /srv/log
ExecStart=/bin/sh -c 'docker image inspect app >/dev/null || (cd / && tar -c bin lib* | docker import - app)'
`;

function formatCloudConfig(): string {
  const content = readFileSync(join(import.meta.dirname, 'app.sh'), 'utf8');
  return [
    confineNetwork(readExample('flannel/node.yaml'))
      .replace(/discovery: .*/, 'initial-cluster: n1=http://n1:2380\n    proxy: on')
      .replace(
        '    - name: flanneld',
        (entry) => formatUnitEntry('wait-for-etcd.service', waitUnit) + entry,
      ),
    formatUnitEntry('set-up.service', setUpUnit),
    formatUnitEntry(plain.unit, `[Service]\nExecStart=/srv/app.sh ${plain.port}\n`),
    ...[root, nonRoot].map((server) => formatUnitEntry(server.unit, formatContainerUnit(server))),
    `write_files: ${JSON.stringify([{ path: '/srv/app.sh', permissions: '0755', content }])}\n`,
  ].join('');
}

function formatContainerUnit({ port, uid }: typeof root): string {
  return `[Unit]
Requires=docker.service
After=docker.service

[Service]
ExecStartPre=-/usr/bin/docker rm --force %N
ExecStart=/usr/bin/docker run --pull never --name %N --user ${uid} --publish ${port}:${port} --volume /usr:/usr:ro \\
  --volume /srv/app.sh:/srv/app.sh --volume /srv/data:/srv/data --volume /srv/log:/srv/log app /srv/app.sh ${port}
ExecStop=/usr/bin/docker stop %N
`;
}
