// The production cluster of CoreOS's overview article, as a whole. Each of three central nodes runs etcd
// and a web proxy. fleet runs the web service in containers on the workers, and flannel connects them.
import { useNodeImage } from '@corral/cluster/testing';
import { RecordedWatch, expect, failoverTest } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { vi } from 'vitest';
import {
  confineNetwork,
  formatContainerUnit,
  formatWebServer,
  pollOptions,
  readExample,
  readSubnet,
} from './support/flannel.js';
import { canUseContainers } from './support/machines.js';
import { Visitor } from './support/visitor.js';
import { expectSameFields } from './support/assertions.js';

/** A machine stops its units if etcd does not respond for this long, so an election on a busy host must fit. */
const agentTtlSeconds = 15;
const centralNodes = ['n1', 'n2', 'n3'];
const workers = ['w1', 'w2'];

const workerText = readExample('production/worker.yaml');
const flanneldEntry = workerText.slice(workerText.indexOf('    - name: flanneld.service'));
const toCloudConfig = (file: string, text: string) => ({
  file,
  text: confineNetwork(text).replace('agent_ttl: 10s', `agent_ttl: ${agentTtlSeconds}s`),
});
const centralText = readExample('architectures/production/central.yaml') + flanneldEntry;

const test = failoverTest.extend('apis', ['v2']).extend('spec', {
  runtime: 'docker',
  preset: 'production',
  central: 3,
  workers: 2,
  cloudConfigs: {
    central: toCloudConfig('central.yaml', centralText),
    worker: toCloudConfig('worker.yaml', workerText),
  },
});

/** Keeps the container's address under /services/web, where the proxies look for it. */
const announceProgram = [
  "const url = 'http://' + process.env.COREOS_PRIVATE_IPV4 + ':2379/v2/keys/services/web/%i?ttl=120&value=';",
  "const announce = () => fetch(url + require('os').networkInterfaces().eth0[0].address, { method: 'PUT' });",
  'setInterval(() => announce().then((response) => response.text()).catch(() => {}), 1000);',
].join(' ');
const webUnit = `${formatContainerUnit('web-%i', `${formatWebServer('web %i on ')} ${announceProgram}`)}
[X-Fleet]
MachineMetadata=role=worker
`;

useNodeImage();

test.runIf(canUseContainers('the production cluster'))(
  'a web service stays reachable while a worker and the leader fail, and returns after all machines have failed',
  async ({ cluster }) => {
    const fleet = cluster.fleet();
    const readSubnets = async () =>
      Object.fromEntries(
        await Promise.all(
          [...centralNodes, ...workers].map(
            async (node) => [node, await readSubnet(cluster, node)] as const,
          ),
        ),
      );
    await vi.waitFor(
      async () =>
        expect(
          (await fleet.status()).nodes,
          'fleet lacks one of n1, n2, n3, w1 and w2',
        ).toHaveLength(5),
      pollOptions,
    );
    await fleet.start('proxy', `${readExample('production/proxy.service')}Global=true\n`);
    for (const unit of ['web@1', 'web@2']) await fleet.start(unit, webUnit);
    const visitor = await Visitor.start(cluster, 'w1', centralNodes);
    await visitor.waitForPages(centralNodes, [/on w1$/, /on w2$/]);
    const subnets = await readSubnets();

    visitor.expectNoFailuresFrom(centralNodes);
    await cluster.kill('w2');
    await visitor.waitForPages(centralNodes, [/on w1$/], 4);

    const { leader, followers } = await cluster.waitFor.roles();
    visitor.expectNoFailuresFrom(followers);
    await cluster.kill(leader);
    await cluster.waitFor.leader({ not: leader, within: '45s' });
    await outlastAgentTtl(cluster, followers[0]);
    await visitor.waitForPages(followers, [/^web 1 on w1$/, /^web 2 on w1$/]);

    await cluster.kill([...followers, 'w1']);
    await cluster.heal();
    const nextVisitor = await Visitor.start(cluster, 'w2', centralNodes);
    await nextVisitor.waitForPages(centralNodes, [/^web 1 /, /^web 2 /]);
    await vi.waitFor(
      async () => expectSameFields(await readSubnets(), subnets, 'the reboot changed the subnets'),
      pollOptions,
    );
  },
);

/** Any machine that has not reached etcd since the call has stopped its units when this resolves. */
async function outlastAgentTtl(cluster: Cluster, member: string): Promise<void> {
  await using etcd = await cluster.client({ node: member });
  using watch = await RecordedWatch.open(cluster, member, { api: 'v2', directory: '/timer' });
  await etcd.keys.set('/timer/agent-ttl', '', { ttl: agentTtlSeconds });
  await watch.waitForEvent({ type: 'expire', key: 'agent-ttl' });
}
