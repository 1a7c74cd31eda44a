// Tests what can happen to a new container cluster between the choice of its addresses and its network.
import { connect, createServer } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import { isShuttingDown } from '../../src/client/daemon-client.js';
import { candidateClusterNumbers } from '../../src/model/planner/plan.js';
import type { PartialSpec, Progress, UpOptions } from '../../src/model/planner/up-options.js';
import type { Environment } from '../../src/model/runtime/provider.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { listResources } from '../../src/nodes/docker/engine/cluster-resources.js';
import { homeFilter } from '../../src/nodes/docker/engine/labels.js';
import { useNodeImage } from '../../src/testing/containers.js';
import { detectContainerSupport } from '../nodes/docker/detect-containers.js';
import { createTempDir } from '../support/temp-dir.js';

type NetworkRequest = {
  readonly subnet: string;
  /** Resolves when Docker has responded. */
  readonly forward: () => Promise<unknown>;
  readonly refuse: (message: string) => void;
};

const containers = await detectContainerSupport();
const overlapMessage = 'Pool overlaps with other one on this address space';
/** The clusters of other test files do not take subnets from this range. */
const unsharedRange = '172.29.64.0/19';

/** Each cluster is removed after the test, before its home is. */
function up(
  home: string,
  spec: PartialSpec & { readonly name: string },
  options?: Partial<UpOptions>,
): Promise<Cluster> {
  const { environment = process.env } = options ?? {};
  onTestFinished(async () => {
    if (new ClusterState(home, spec.name).exists)
      await new Cluster(home, spec.name, environment).down();
  });
  return Cluster.up({
    ...options,
    home,
    environment,
    isTemporary: true,
    spec: { runtime: 'docker', central: 1, workers: 0, failover: 'quick', ...spec },
  });
}

/** Returns a name for which a cluster in `home` prefers the same number as the cluster at `path`. */
function findRivalName(home: string, path: string): string {
  const [number] = candidateClusterNumbers(path);
  for (let i = 0; ; i += 1)
    if (candidateClusterNumbers(`${home}/b${i}`)[0] === number) return `b${i}`;
}

/**
 * Starts a relay to Docker, and returns the variables that select it. `onNetwork` gets each request for a
 * network, and must either forward it or refuse it.
 */
async function relayToDocker(onNetwork: (request: NetworkRequest) => void): Promise<Environment> {
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const path = containers!.engine.address.replace('unix://', '');
    const docker = connect({ path, allowHalfOpen: true });
    for (const socket of [client, docker])
      socket.on('error', () => [client, docker].forEach((end) => end.destroy()));
    docker.pipe(client);
    client.on('end', () => docker.end());
    client.on('data', (chunk: Buffer) => {
      const [, subnet] = /"Subnet":"([^"]+)"/.exec(chunk.toString()) ?? [];
      if (subnet === undefined) return void docker.write(chunk);
      onNetwork({
        subnet,
        forward() {
          docker.write(chunk);
          return once(docker, 'data');
        },
        refuse(message) {
          docker.destroy();
          const head =
            'HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Type: application/json';
          client.end(`${head}\r\n\r\n${JSON.stringify({ message })}`);
        },
      });
    });
  });
  const socketPath = join(createTempDir(), 'docker.sock');
  await once(server.listen(socketPath), 'listening');
  onTestFinished(() => void server.close());
  return { ...process.env, DOCKER_HOST: `unix://${socketPath}` };
}

/** Refuses the first `count` networks, as Docker does while it creates another one that it does not list yet. */
async function refuseNetworks(count: number, message = overlapMessage) {
  const subnets: string[] = [];
  const environment = await relayToDocker(({ subnet, forward, refuse }) => {
    if (subnets.length >= count) return void forward();
    subnets.push(subnet);
    refuse(message);
  });
  return { subnets, environment };
}

describe.runIf(containers)('a new container cluster', { timeout: 120_000 }, () => {
  useNodeImage();

  it.for([
    ['in the same home', true, {}, {}],
    ['in another home', false, {}, {}],
    ['with another subnet', true, { subnet: unsharedRange }, { subnet: '172.29.96.0/19' }],
  ] as const)(
    'boots together with a cluster that prefers the same number, %s',
    async ([, sharesHome, spec, rivalSpec]) => {
      const home = createTempDir();
      const rivalHome = sharesHome ? home : createTempDir();
      const name = findRivalName(rivalHome, `${home}/a`);
      const held: NetworkRequest[] = [];
      let requestCount = 0;
      // Hold the first request until the second arrives, so that both clusters plan without the other's network.
      const environment = await relayToDocker((request) => {
        held.push(request);
        requestCount += 1;
        if (requestCount > 1) for (const { forward } of held.splice(0)) void forward();
      });

      const boots = [
        up(home, { ...spec, name: 'a' }, { environment }),
        up(rivalHome, { ...rivalSpec, name }, { environment }),
      ] as const;
      await Promise.allSettled(boots);

      const [first, second] = await Promise.all(boots);
      expect(first.plan.number).not.toBe(second.plan.number);
    },
  );

  it('takes another subnet if Docker refuses two, and reports each step and warning once', async () => {
    const { subnets, environment } = await refuseNetworks(2);
    const events: Progress[] = [];
    const text =
      '#cloud-config\nunknown_key: 1\ncoreos:\n  units:\n    - name: etcd2.service\n      command: start\n';
    const spec = {
      name: 'a',
      ignoreUnknown: true,
      cloudConfigs: { central: { file: 'a.yaml', text } },
    };

    const cluster = await up(createTempDir(), spec, {
      environment,
      keepOnFailure: true,
      onProgress: (event) => events.push(event),
    });

    expect(new Set([...subnets, cluster.plan.subnet]).size).toBe(3);
    const reports = events.flatMap((event) => {
      if (event.kind === 'warning') return [event.text];
      return event.state === 'done' ? [event.name] : [];
    });
    expect(reports).toContainEqual(expect.stringContaining('unknown_key'));
    expect(reports).toContain('preflight');
    expect(reports).toEqual([...new Set(reports)]);
  });

  it('fails if Docker refuses the only subnet that it may have', async () => {
    const { environment } = await refuseNetworks(1);
    const home = createTempDir();

    const boot = up(home, { name: 'a', subnet: '172.29.62.0/23' }, { environment });

    await expect(boot).rejects.toThrow('overlaps a range that Docker has refused (172.29.62.0/23)');
    expect(new ClusterState(home, 'a').exists).toBe(false);
  });

  it.for([
    [overlapMessage, 10],
    ['failed to set up iptables', 1],
  ] as const)(
    'gives up if Docker always answers "%s", after %i attempts',
    async ([message, count]) => {
      const { subnets, environment } = await refuseNetworks(Infinity, message);
      const home = createTempDir();

      await expect(up(home, { name: 'a', subnet: unsharedRange }, { environment })).rejects.toThrow(
        message,
      );

      expect(new Set(subnets).size).toBe(count);
      expect(new ClusterState(home, 'a').exists).toBe(false);
    },
  );

  it.for([
    ['canceled', 'creates'],
    ['removed', 'creates'],
    ['removed', 'refuses'],
  ] as const)(
    'leaves nothing behind if it is %s while Docker %s its network',
    async ([cause, answer]) => {
      const requested = Promise.withResolvers<NetworkRequest>();
      let onNetwork: (request: NetworkRequest) => void = requested.resolve;
      const environment = await relayToDocker((request) => onNetwork(request));
      const home = createTempDir();
      const abort = new AbortController();
      const boot = up(home, { name: 'a' }, { environment, signal: abort.signal });
      const failed = expect(boot).rejects.toThrow(cause === 'removed' ? 'shut down' : 'cancelled');
      const { forward, refuse } = await requested.promise;
      onNetwork = (request) => void request.forward();

      const removed = cause === 'removed' && new Cluster(home, 'a', environment).down();
      if (cause === 'canceled') abort.abort();
      const state = new ClusterState(home, 'a');
      await expect.poll(() => isShuttingDown(state), { timeout: 60_000 }).toBe(true);
      if (answer === 'refuses') refuse(overlapMessage);
      await Promise.all([answer === 'creates' && forward(), removed, failed]);

      const resources = await listResources(containers!.engine, homeFilter(home));
      expect(Object.values(resources).flat()).toEqual([]);
    },
  );
});
