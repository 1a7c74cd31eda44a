// locksmithd reboots real nodes, and the nodes' own records of their shutdowns and boots show who was
// down when. The first story and the `reboot` strategy follow CoreOS's kola tests (kola/tests/locksmith).
import { useNodeImage } from '@corral/cluster/testing';
import { expect, failoverTest } from 'corral/vitest';
import type { TestSpec } from 'corral/vitest';
import { describe } from 'vitest';
import { Machines, lockDir, lockIsFull, machineConfig } from './support/locksmith.js';
import { canRunUnits, runScript, signalUnit, unitRuntime } from './support/machines.js';
import { expectRejection } from './support/assertions.js';

const cloudConfigs = { central: machineConfig(), worker: machineConfig() };
const testWith = (spec: TestSpec) =>
  failoverTest
    .extend('spec', { runtime: unitRuntime, store: 'corral', workers: 1, cloudConfigs, ...spec })
    .extend('apis', ['v2'])
    .extend('machines', async ({ cluster }, { onCleanup }) => {
      const machines = await Machines.observe(cluster);
      onCleanup(() => machines.etcd.close());
      return machines;
    });
const test = testWith({});

const hourMs = 3_600_000;
const restartDaemon = 'systemctl restart locksmithd.service';
const crashDaemon = signalUnit('locksmithd', 'KILL');
const unlockFailed = 'Unlocking old locks failed';

describe.skipIf(!canRunUnits('locksmith')).concurrent('locksmith', () => {
  useNodeImage(unitRuntime);

  test('machines reboot one at a time, and all get their turn', async ({
    cluster,
    machines,
    startWorkload,
  }) => {
    const nodes = ['n1', 'n2', 'n3', 'w1'];
    await runScript(cluster, 'n1', 'locksmithctl set-max 0');
    await machines.queueForReboot(nodes);
    const workload = await startWorkload({ clients: 2, rate: 20 });
    // With slow commits, all machines read a free lock before the first has taken it.
    await cluster.slowDisk(['n1', 'n2', 'n3'], { delayMs: 40 });

    // The machines race to create the lock, and in later rounds to change it. One reboot is the leader's.
    await machines.etcd.keys.delete(`${lockDir}/semaphore`);

    for (const node of nodes) {
      await machines.waitForShutdown(node);
      await workload.progress(5, 60_000);
    }
    expect(
      (await machines.waitForTurns(nodes)).toSorted(),
      'the machines did not reboot one at a time (+ joins those that were down together)',
    ).toEqual(nodes);
  });

  test('if the leader dies as the holder, nobody reboots until it returns', async ({
    cluster,
    machines,
    startWorkload,
  }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [waiter, bystander] = followers;
    const workload = await startWorkload({ clients: 2, rate: 20 });
    await machines.beginReboot(leader);
    await machines.queueForReboot([waiter, 'w1']);
    await machines.etcd.keys.set('/tomorrow', '', { ttl: 23 * 3_600 });

    await cluster.kill(leader);
    await cluster.waitFor.leader({ not: leader, within: '60s' });
    await cluster.shiftClock([...followers, 'w1'], { offsetMs: 24 * hourMs });
    await cluster.waitFor.until(
      `${followers.join(' and ')} to expire a key after their clocks advanced a day`,
      async () => {
        const { node } = await machines.etcd.keys.get('/');
        return node.nodes.some(({ key }) => key === '/tomorrow') ? undefined : true;
      },
      { within: '60s' },
    );

    await machines.provoke(waiter, restartDaemon, lockIsFull);
    await expectRejection(
      runScript(cluster, bystander, 'locksmithctl reboot'),
      'semaphore is at 0',
      `${bystander} did not refuse to reboot while ${leader} held the lock`,
    );
    await workload.progress(10, 60_000);
    expect(
      await machines.listReboots([...followers, 'w1']),
      `machines rebooted while the dead ${leader} held the lock`,
    ).toEqual([]);

    await cluster.heal({ node: leader });
    const [first, ...others] = await machines.waitForTurns([waiter, 'w1']);
    expect(
      [first, others.sort()],
      `${waiter} and w1 did not reboot one at a time after ${leader}`,
    ).toEqual([leader, [waiter, 'w1']]);
  });

  test('a holder that returns while etcd is unavailable releases the lock later', async ({
    cluster,
    machines,
  }) => {
    await machines.beginReboot('w1');
    await machines.queueForReboot(['n1']);
    await cluster.kill('w1');
    await cluster.loseLeader();

    await machines.queueForReboot(['n2'], 'Retrying in');
    // The holder's request has to time out, which gives n2 the time for another attempt.
    await machines.provoke('w1', () => cluster.heal({ node: 'w1' }), unlockFailed);
    expect(
      await machines.listReboots(),
      'another machine than the holder w1 rebooted without etcd',
    ).toEqual(['w1']);

    await cluster.heal();
    expect(
      (await machines.waitForTurns(['n1', 'n2'])).toSorted(),
      'w1, n1 and n2 did not reboot one at a time',
    ).toEqual(['n1', 'n2', 'w1']);
  });

  test('unlocking a dead holder lets the next machine reboot, and no other', async ({
    cluster,
    machines,
  }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [next] = followers;
    await machines.beginReboot('w1');
    await cluster.kill('w1');
    await machines.hangAtShutdown(next);
    await machines.queueForReboot([next]);
    expect(await machines.listHolders(), 'the dead w1 is not the only holder of the lock').toEqual([
      'w1',
    ]);

    await runScript(cluster, leader, `locksmithctl unlock ${machines.idOf('w1')}`);
    await machines.waitForShutdown(next);

    // The old holder returns after all, and must not release the slot a second time.
    await cluster.heal({ node: 'w1' });
    await machines.queueForReboot(['w1']);
    expect(
      await machines.listHolders(),
      `${next} is not the only holder of the lock after w1 returned`,
    ).toEqual([next]);
    await machines.provoke('w1', 'update_engine_client -reset_status', 'no longer needed');
    await machines.finishReboot(next);
    expect(
      await machines.waitForTurns([next]),
      `unlocking w1 did not let exactly ${next} reboot`,
    ).toEqual([`w1+${next}`]);
  });

  test('a holder keeps the lock until its member has rejoined', async ({ cluster, machines }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [holder, waiter] = followers;
    // The holder's member never sees the lock, so only a quorum read shows that there is one to release.
    await cluster.isolate(holder);
    await runScript(cluster, leader, `locksmithctl lock ${machines.idOf(holder)}`);
    await machines.queueForReboot([waiter]);

    await machines.provoke(holder, crashDaemon, unlockFailed);
    expect(
      await machines.listReboots(),
      `machines rebooted before the holder ${holder} had rejoined`,
    ).toEqual([]);

    await cluster.heal();
    expect(
      await machines.waitForTurns([waiter]),
      `${waiter} was not the only machine to reboot after ${holder} rejoined`,
    ).toEqual([waiter]);
  });

  test('a machine uses a slot that it already holds, unless an upgrade does', async ({
    machines,
  }) => {
    const metadataKey = `${lockDir}/holders/${machines.idOf('w1')}`;
    const metadata = { since: new Date(), reason: 'an upgrade', releasedBy: 'corral upgrade' };
    await machines.etcd.keys.set(metadataKey, JSON.stringify(metadata));
    const lock = { semaphore: 0, max: 1, holders: [machines.idOf('w1')] };
    await machines.etcd.keys.set(`${lockDir}/semaphore`, JSON.stringify(lock));

    await machines.provoke('w1', restartDaemon, 'corral upgrade holds the lock');
    await machines.queueForReboot(['w1'], 'corral upgrade holds it');
    expect(await machines.listHolders(), 'w1 released the slot of an upgrade').toEqual(['w1']);

    await machines.provoke('w1', 'update_engine_client -reset_status', 'no longer needed');
    await machines.etcd.keys.delete(metadataKey);
    await machines.beginReboot('w1');
    await machines.finishReboot('w1');
    expect(
      await machines.waitForTurns(['w1']),
      'w1 did not reboot exactly once with the slot that it held',
    ).toEqual(['w1']);
  });

  const locksmith = { group: 'web' };
  testWith({
    central: 1,
    workers: 3,
    cloudConfigs: {
      central: machineConfig(),
      worker: machineConfig({ locksmith }),
      w1: machineConfig({ locksmith, losesWrites: true }),
    },
  })('a group fills its own slots, even if writes are lost', async ({ cluster, machines }) => {
    const webDir = `${lockDir}/groups/web`;
    // These two holders sort before and after every machine ID, and leave two slots.
    const lock = { semaphore: 2, max: 4, holders: ['0', 'z'] };
    await machines.etcd.keys.set(`${webDir}/semaphore`, JSON.stringify(lock));
    await runScript(cluster, 'n1', 'locksmithctl set-max 0');

    await Promise.all([machines.beginReboot('w1'), machines.beginReboot('w2')]);
    expect(
      await machines.listHolders(webDir),
      'w1 and w2 do not hold the two free slots of their group',
    ).toEqual(['0', 'w1', 'w2', 'z']);
    await machines.queueForReboot(['w3', 'n1']);

    await machines.finishReboot('w1');
    await machines.waitForReboot('w3');
    await machines.waitForHolders(['0', 'w2', 'z'], webDir);
    expect(
      await machines.listReboots(['n1', 'w1', 'w3']),
      "w3 did not wait for w1's slot, or n1 took a slot of another group",
    ).toEqual(['w1', 'w3']);
    await machines.finishReboot('w2');
  });

  const window = {
    'window-start': `${new Date(Date.now() - hourMs).getUTCHours()}:00`,
    'window-length': '6h',
  };
  testWith({
    central: 1,
    workers: 3,
    cloudConfigs: {
      central: machineConfig({ strategy: 'off' }),
      worker: machineConfig({ locksmith: window }),
      w1: machineConfig({ strategy: 'reboot' }),
      w2: machineConfig({ strategy: 'best-effort' }),
    },
  })('each machine follows its strategy and its window', async ({ cluster, machines }) => {
    await runScript(cluster, 'n1', 'locksmithctl set-max 0 && locksmithctl send-need-reboot');
    await machines.queueForReboot(['w2', 'w3']);
    // The reboot may end the command, as it ends an SSH session.
    await runScript(cluster, 'w1', 'locksmithctl send-need-reboot').catch(() => undefined);
    await machines.waitForReboot('w1');

    const freeSlotAfterWindow = async (): Promise<void> => {
      await cluster.shiftClock('w3', { offsetMs: 12 * hourMs });
      await runScript(cluster, 'n1', 'locksmithctl set-max 1');
    };
    await machines.provoke('w3', freeSlotAfterWindow, 'Waiting for');

    expect(
      await machines.waitForTurns(['w2']),
      'the strategies and windows allow only w1 and then w2 to reboot',
    ).toEqual(['w1', 'w2']);
  });

  testWith({ central: 1 })(
    'a holder that does not reboot after all releases the lock',
    async ({ cluster, machines }) => {
      // With a logged-in user, a machine holds the lock for five minutes before it reboots.
      const withLogin = { who: 'echo core pts/0' };
      await machines.overridePrograms('w1', withLogin);
      await machines.queueForReboot(['w1'], 'Logins detected');
      await machines.provoke('w1', 'update_engine_client -reset_status', 'Unlocked');

      await machines.overridePrograms('w1', { systemctl: 'exit 1' });
      await machines.queueForReboot(['w1'], 'Failed to reboot');
      await machines.waitForHolders([]);

      // The update is still pending, so a new locksmithd takes the lock again.
      await machines.overridePrograms('w1', withLogin);
      await machines.provoke('w1', restartDaemon, 'Logins detected');
      await machines.queueForReboot(['n1']);
      await runScript(cluster, 'w1', 'systemctl stop locksmithd.service');
      expect(
        await machines.waitForTurns(['n1']),
        'n1 was not the only machine to reboot after w1 gave up its slot',
      ).toEqual(['n1']);
      await runScript(cluster, 'w1', 'update_engine_client -reset_status');
      await runScript(cluster, 'w1', 'systemctl start locksmithd.service');
    },
  );
});
