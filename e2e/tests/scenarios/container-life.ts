// Docker-only tests of a node's lifecycle, covering a reboot from inside the node and a container
// that was removed externally.
import { poll, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { docker, killKeeper } from '../../support/on-engine.js';
import { World, usual } from '../../support/world.js';

export function containerLife(): void {
  it("keeps a node's data, member ID and addresses across a reboot", async () => {
    await using world = await World.share(usual('docker'));
    const before = await world.leader();
    const client = await world.client();
    await client.keys.set('/kept', 'over a reboot');
    const started = await world.run(before.name, ['stat', '-c', '%Y', '/proc/1']);

    await world.run(before.name, ['systemctl', 'reboot']).catch(() => undefined);
    await poll(
      async () => {
        const now = await world
          .run(before.name, ['stat', '-c', '%Y', '/proc/1'])
          .catch(() => undefined);
        return now?.code === 0 && now.stdout !== started.stdout ? true : undefined;
      },
      { clock: systemClock, what: 'the node to come back', timeoutMs: 60_000 },
    );
    await world.healthy(60_000);
    const { nodes } = await world.cluster.status();
    const after = nodes.find((node) => node.name === before.name);
    await world.everywhere('/kept', 'over a reboot');

    expect(after).toMatchObject({
      memberId: before.memberId,
      address: before.address,
      clientUrls: before.clientUrls,
      container: before.container,
    });
  });

  it('refuses to restart a node whose container is gone, but lets it be replaced', async () => {
    await using world = await World.share(usual('docker'));
    const { nodes } = await world.cluster.status();
    const client = await world.client(['n1', 'n2']);
    docker('rm', '-f', nodes.find(({ name }) => name === 'n3')?.container ?? '');

    const started = await world.cluster.act('n3', 'start').catch((error: unknown) => error);
    // The next daemon adopts the running containers, and its boot fails with the same error.
    await killKeeper(world.home);
    const adopted = await world.cluster.start().catch((error: unknown) => error);
    const after = await world.cluster.status();
    await client.keys.set('/kept', 'by two');
    await world.everywhere('/kept', 'by two');
    await world.cluster.removeNode('n3');
    const added = await world.cluster.addNode('central');

    const gone = {
      code: 'E_FAILED',
      message: expect.stringContaining(
        'the container of n3 no longer exists, so its data is lost',
      ) as unknown,
    };
    expect(started).toMatchObject(gone);
    expect(adopted).toMatchObject(gone);
    expect(after.nodes.map(({ name, state }) => [name, state])).toEqual([
      ['n1', 'running'],
      ['n2', 'running'],
      ['n3', 'stopped'],
      ['w1', 'running'],
    ]);
    expect(added).toBe('n3');
    await world.everywhere('/kept', 'by two');
  });
}
