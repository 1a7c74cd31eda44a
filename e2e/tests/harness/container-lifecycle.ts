// Docker-only tests of a node's lifecycle: a reboot from inside the node, and the removal of its
// container with `docker rm`.
import type { sharedTest } from 'corral/vitest';
import { expect } from 'vitest';
import { docker, killDaemon } from '../../support/docker.js';
import { createClient, expectReplicated, pollNodes } from '../../support/helpers.js';

export function defineContainerLifecycleTests(it: typeof sharedTest): void {
  it("keeps a node's data, member ID and addresses across a reboot", async ({ cluster }) => {
    const nodeBefore = await cluster.waitFor.leader();
    await using client = await createClient(cluster);
    await client.keys.set('/kept', 'over a reboot');
    const bootTime = await cluster.exec(nodeBefore.name, ['stat', '-c', '%Y', '/proc/1']);

    await cluster.exec(nodeBefore.name, ['systemctl', 'reboot']).catch(() => undefined);
    await pollNodes('the node to come back', async () => {
      const currentBootTime = await cluster
        .exec(nodeBefore.name, ['stat', '-c', '%Y', '/proc/1'])
        .catch(() => undefined);
      return currentBootTime?.code === 0 && currentBootTime.stdout !== bootTime.stdout
        ? true
        : undefined;
    });
    await cluster.waitFor.healthy({ within: '60s' });
    const { nodes } = await cluster.status();
    const nodeAfter = nodes.find((node) => node.name === nodeBefore.name);
    await expectReplicated(cluster, '/kept', 'over a reboot');

    expect(nodeAfter).toMatchObject({
      memberId: nodeBefore.memberId,
      address: nodeBefore.address,
      clientUrls: nodeBefore.clientUrls,
      container: nodeBefore.container,
    });
  });

  it('cannot restart a node whose container and data were removed, but can replace it', async ({
    cluster,
  }) => {
    const { nodes } = await cluster.status();
    await using client = await createClient(cluster, ['n1', 'n2']);
    const container = nodes.find(({ name }) => name === 'n3')?.container ?? '';
    const containerName = docker('inspect', '--format', '{{.Name}}', container).trim().slice(1);
    docker('rm', '-f', container);
    docker('volume', 'rm', `${containerName}-state`);

    const startError = await cluster.act('n3', 'start').catch((error: unknown) => error);
    // Kill the daemon, so that `start` launches a new one. The new daemon adopts the running
    // containers, and must report the missing one.
    await killDaemon(cluster.folder);
    const clusterError = await cluster.start().catch((error: unknown) => error);
    const status = await cluster.status();
    await client.keys.set('/kept', 'by two');
    await expectReplicated(cluster, '/kept', 'by two');
    await cluster.removeNode('n3');
    const addedNode = await cluster.addNode('central');

    const missingContainerError = {
      code: 'E_FAILED',
      message: expect.stringContaining(
        'the container of n3 no longer exists, so its data is lost',
      ) as unknown,
    };
    expect(startError).toMatchObject(missingContainerError);
    expect(String(clusterError)).toContain('n3 is damaged (its container no longer exists)');
    expect(status.nodes.map(({ name, state }) => [name, state])).toEqual([
      ['n1', 'running'],
      ['n2', 'running'],
      ['n3', 'stopped'],
      ['w1', 'running'],
    ]);
    expect(addedNode).toBe('n3');
    await expectReplicated(cluster, '/kept', 'by two');
  });
}
