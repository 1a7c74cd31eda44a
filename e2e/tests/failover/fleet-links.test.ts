// A machine that loses etcd stops its units before they move, unless most machines are up and have lost it too.
import { expect } from 'corral/vitest';
import { pollNodes } from '../../support/helpers.js';
import {
  agentTtlMs,
  expectNoDoubleRun,
  expectSameRuns,
  expectUndisturbed,
  fleetTest,
  isRunning,
  listHosts,
  markerUnit,
  occupyMachines,
  readRuns,
  signalFleetd,
  unitText,
  waitForAgents,
  waitForMachines,
  waitForMove,
  waitForRuns,
} from './support/fleet.js';
import { runScript } from './support/machines.js';

const members = ['n1', 'n2', 'n3'];
const machines = [...members, 'w1', 'w2'];
const listOthers = (...nodes: readonly string[]): readonly string[] =>
  machines.filter((node) => !nodes.includes(node));

fleetTest('links', { central: 3, workers: 2 })(
  'no link fault makes a unit run twice',
  async ({ cluster }) => {
    /** Each round costs a TTL, so it cuts off two machines. */
    const expectSafeMove = async (
      lostNodes: readonly string[],
      inject: () => Promise<unknown>,
    ): Promise<void> => {
      const before = await occupyMachines(cluster);
      await inject();
      expectNoDoubleRun(await waitForMove(cluster, before, lostNodes));
      await cluster.heal();
    };
    const findFollower = async (): Promise<string> => (await cluster.waitFor.roles()).followers[0];

    await expectSafeMove(['w1', 'w2'], async () => {
      await cluster.refuse(['w1', 'w2'], members);
    });

    const refused = await findFollower();
    await expectSafeMove([refused, 'w1'], async () => {
      await cluster.refuse(listOthers(refused), refused);
      await cluster.refuse(refused, listOthers(refused));
      await cluster.partition(members, 'w1', { oneWay: true });
    });

    await expectSafeMove(['w1', 'w2'], async () => {
      await cluster.slow('w1', members, { delayMs: 3_000 });
      await cluster.refuse('w2', listOthers('w2'));
      // A reload waits for the requests in flight, but must not suspend the countdown.
      await signalFleetd(cluster, 'w2', 'HUP');
    });

    const side = [await findFollower(), 'w2'];
    await expectSafeMove(side, async () => {
      await cluster.partition(side, listOthers(...side));
      await cluster.resetConnections('w1', members);
    });

    expectNoDoubleRun(await waitForAgents(cluster));
  },
);

fleetTest('dependencies', { central: 1, workers: 2 })(
  'a cut-off machine stops a loaded unit that another unit has started',
  async ({ cluster }) => {
    const fleet = cluster.fleet();
    await waitForMachines(cluster);
    await fleet.submit('db', unitText(['MachineMetadata=role=worker']));
    // Stopping a submitted unit loads it.
    await fleet.stop('db');
    await fleet.start('app', `[Unit]\nRequires=db.service\n${unitText(['MachineOf=db.service'])}`);
    const before = await waitForRuns(cluster, 'app and db to run', (runs) => runs.length === 2);
    const hosts = listHosts(before, 'db.service');

    await cluster.partition(hosts, listOthers('n2', 'n3', ...hosts));

    expectNoDoubleRun(await waitForMove(cluster, before, hosts));
  },
);

fleetTest(
  'sockets',
  { central: 1, workers: 1 },
  { needsContainers: true },
)('a socket starts no fenced unit, and works again when the unit returns', async ({ cluster }) => {
  const fleet = cluster.fleet();
  const waitForOutput = (script: string, output: string): Promise<unknown> =>
    pollNodes(
      `"${script}" to print ${output}`,
      async () => (await runScript(cluster, 'w1', script)).trim() === output || undefined,
      5 * agentTtlMs,
    );
  // The unit never reads the message, so the socket triggers it again after each stop.
  const sendMessage = 'echo >/run/db.fifo';
  await waitForMachines(cluster);
  await fleet.submit(
    'db',
    `[Unit]\nRefuseManualStop=yes\n${unitText(['MachineMetadata=role=worker'])}`,
  );
  await fleet.stop('db');
  await waitForOutput('systemctl show -P LoadState db', 'loaded');
  await runScript(
    cluster,
    'w1',
    String.raw`printf '[Socket]\nListenFIFO=/run/db.fifo\n' >/etc/systemd/system/db.socket
        systemctl daemon-reload && systemctl start db.socket && ${sendMessage}`,
  );
  await waitForRuns(cluster, 'db to run', (runs) => runs.length === 1);

  await cluster.partition('w1', 'n1');
  await waitForOutput('systemctl show -P LoadState db', 'not-found');
  await waitForOutput('systemctl show -P ActiveState db.socket', 'failed');
  expect((await readRuns(cluster)).map(isRunning)).toEqual([false]);

  await cluster.heal();
  await waitForOutput('systemctl show -P ActiveState db.socket', 'active');
  await runScript(cluster, 'w1', sendMessage);
  await waitForRuns(cluster, 'db to run again', (runs) => runs.some(isRunning));
});

fleetTest(
  'packet loss',
  { central: 1, workers: 1 },
  { needsContainers: true },
)('packet loss does not make a unit run twice', async ({ cluster }) => {
  const before = await occupyMachines(cluster);

  await cluster.drop('w1', 'n1', { lossRatio: 0.95 });

  expectNoDoubleRun(await waitForMove(cluster, before, ['w1']));
});

fleetTest('outages', { central: 3, workers: 2 })(
  'units keep running without a quorum or a link to it, and return after most machines have failed',
  async ({ cluster }) => {
    const forMs = 1.5 * agentTtlMs;
    const waitUntilHealed = async (): Promise<void> => {
      const isHealed = async (): Promise<boolean> => (await cluster.faults()).length === 0;
      await pollNodes('the fault to end', async () => (await isHealed()) || undefined, 120_000);
      await cluster.waitFor.healthy({ within: '60s' });
      await waitForMachines(cluster);
    };
    const before = await occupyMachines(cluster);
    const { leader, followers } = await cluster.waitFor.roles();
    const killed = [leader, followers[0]];

    await cluster.kill(killed, { forMs });
    await waitUntilHealed();

    const untouched = before.filter(({ node }) => !killed.includes(node));
    expectUndisturbed(await readRuns(cluster), untouched, 'while etcd had no quorum');
    const afterOutage = await waitForRuns(
      cluster,
      'the units of the killed members to start again',
      (runs) => runs.length >= before.length,
    );

    const side = [(await cluster.waitFor.roles()).followers[0], 'w1', 'w2'];
    await cluster.partition(side, listOthers(...side), { forMs });
    await waitUntilHealed();

    expectSameRuns(
      await waitForAgents(cluster),
      afterOutage,
      `while ${side.join(', ')} were cut off`,
    );

    // The workers cannot tell this from being cut off, so they stop their movable units until etcd returns.
    await cluster.kill(members);
    const fenced = await waitForRuns(cluster, 'the workers to stop their units', (runs) =>
      before.every(({ unit }) => listHosts(runs, unit).length === 0),
    );
    expect(listHosts(fenced, markerUnit), 'w1 or w2 stopped a global unit without etcd').toEqual([
      'w1',
      'w2',
    ]);
    await cluster.heal();
    await waitForRuns(cluster, 'all units to run again after etcd returned', (runs) =>
      before.every(({ unit }) => listHosts(runs, unit).length > 0),
    );
    // The marker runs already, so only another global unit proves that the agents have caught up.
    await waitForAgents(cluster, 'second-marker.service');
    const runs = await readRuns(cluster);
    const movable = runs.filter((run) => before.some(({ unit }) => unit === run.unit));
    expectNoDoubleRun(movable);
  },
);
