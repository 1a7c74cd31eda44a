// fleet moves the units of a lost machine, keeps their constraints, and leaves all other units alone.
import { expect } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { pollNodes } from '../../support/helpers.js';
import {
  describeRuns,
  expectNoDoubleRun,
  expectSameRuns,
  expectUndisturbed,
  fleetTest,
  isRunning,
  listHosts,
  markerUnit,
  occupyMachines,
  signalFleetd,
  unitText,
  waitForAgents,
  waitForMachines,
  waitForMove,
  waitForRuns,
} from './support/fleet.js';
import { runScript } from './support/machines.js';

fleetTest('losses', { central: 3, workers: 2 })(
  'only the units of a lost machine move, as the engine and two more machines are lost in turn',
  async ({ cluster }) => {
    let runs = await occupyMachines(cluster);
    const engine = await findEngine(cluster);
    const member = engine.startsWith('n') ? engine : (await cluster.waitFor.leader()).name;

    // In the end two of five machines are left, which are too few unless fleet forgets the others.
    for (const lost of new Set([engine, member, 'w1', 'w2'])) {
      await cluster.kill(lost);

      const untouched = runs.filter(({ node }) => node !== lost);
      const unitCount = runs.length;
      runs = await waitForMove(cluster, runs, [lost]);
      expectUndisturbed(runs, untouched, `after the loss of ${lost}`);
      expect(
        runs,
        `a unit did not start exactly once after the loss of ${lost} (${describeRuns(runs)})`,
      ).toHaveLength(unitCount);
    }

    await cluster.heal();
    expectSameRuns(await waitForAgents(cluster), runs, 'after the machines returned');
  },
);

fleetTest('constraints', { central: 1, workers: 2 })(
  'MachineOf, Conflicts, metadata and global units hold after a failover',
  async ({ cluster }) => {
    const onWorker = 'MachineMetadata=role=worker';
    const web = unitText([onWorker, 'Conflicts=web@*.service']);
    const units = {
      'db.service': unitText([onWorker]),
      'backup.service': unitText(['MachineOf=db.service']),
      'migrate.service': unitText(['MachineOf=db.service'], 'oneshot'),
      'web@1.service': web,
      'web@2.service': web,
      'logs.service': unitText([onWorker, 'Global=true']),
    };
    await waitForMachines(cluster);
    await Promise.all(
      Object.entries(units).map(([name, text]) => cluster.fleet().start(name, text)),
    );
    const before = await waitForRuns(cluster, 'all units to start', (runs) => runs.length >= 7);
    await using v2 = await cluster.client();
    await pollNodes(
      `${listHosts(before, 'db.service').join()} to record its job as completed`,
      () => v2.keys.get('/_coreos.com/fleet/job/migrate.service/completed').catch(() => undefined),
    );
    const [lost = ''] = listHosts(before, 'db.service');
    const survivor = lost === 'w1' ? 'w2' : 'w1';
    const listUnitsOn = (runs: typeof before, name: string): readonly string[] =>
      runs
        .filter(({ node }) => node === name)
        .map(({ unit }) => unit.replace(/(@\d)?\.service/, ''))
        .sort();
    expect(listUnitsOn(before, lost), `fleet broke a constraint (${describeRuns(before)})`).toEqual(
      ['backup', 'db', 'logs', 'migrate', 'web'],
    );

    await cluster.kill(lost);
    const movable = before.filter(({ unit }) => /^(db|backup)/.test(unit));
    await waitForMove(cluster, movable, [lost]);
    await cluster.heal();

    // The second web unit had to wait for the machine, and the completed job is not repeated.
    await waitForAgents(cluster);
    const after = (
      await waitForRuns(cluster, `web on ${lost}`, (runs) =>
        listUnitsOn(runs, lost).includes('web'),
      )
    ).filter(({ unit }) => unit !== markerUnit);
    expect(
      ['n1', lost, survivor].map((node) => listUnitsOn(after, node)),
      `fleet broke a constraint or repeated a job after the loss of ${lost} (${describeRuns(after)})`,
    ).toEqual([[], ['logs', 'web'], ['backup', 'db', 'logs', 'web']]);
    expect(
      after.filter((run) => !isRunning(run)),
      `a unit stopped needlessly (${describeRuns(after)})`,
    ).toEqual([]);
  },
);

fleetTest('daemons', { central: 1, workers: 3 })(
  'units survive a restart of fleetd, and an old copy stops soon after a pause',
  async ({ cluster }) => {
    const before = await occupyMachines(cluster);
    const untouched = before.filter(({ node }) => ['n1', 'w1'].includes(node));
    const { unit: hungUnit = '' } = before.find(({ node }) => node === 'w3') ?? {};

    await signalFleetd(cluster, 'n1', 'HUP');
    await signalFleetd(cluster, 'w1', 'KILL');
    await signalFleetd(cluster, 'w3', 'STOP');
    const pause = await cluster.pause('w2');

    // Nothing can stop the unit of a fleetd that hangs, so the status must show both copies.
    const hosts = listHosts(await waitForMove(cluster, before, ['w2', 'w3']), hungUnit);
    expect(
      hosts,
      `${hungUnit} does not run on both w3, whose fleetd hangs, and another machine`,
    ).toHaveLength(2);
    const duplicates = await pollNodes(
      `the status to show ${hungUnit} on ${hosts.join(' and ')}`,
      async () => {
        const { units } = await cluster.fleet().status();
        const matches = units.filter(({ duplicatedOn }) => duplicatedOn !== undefined);
        return matches.length > 0 ? matches : undefined;
      },
    );
    expect(
      duplicates,
      `the status does not show just ${hungUnit} as duplicated on ${hosts.join(' and ')}`,
    ).toMatchObject([{ name: hungUnit, duplicatedOn: hosts }]);

    // The old copies must stop even if their machines cannot read the registry. The timeout allows
    // for a busy host, and fleet's fence.test.ts checks the exact deadline.
    await cluster.partition(['w2', 'w3'], 'n1');
    await Promise.all([cluster.heal({ id: pause?.id }), signalFleetd(cluster, 'w3', 'KILL')]);
    const afterPause = await waitForRuns(
      cluster,
      'the old copies on w2 and w3 to stop',
      (runs) => runs.filter(isRunning).length === before.length,
      15_000,
    );
    expectUndisturbed(afterPause, untouched, 'when fleetd reloaded or restarted');
    await cluster.heal();

    await runScript(cluster, 'w1', 'systemctl stop fleet.service');
    const afterStop = await waitForMove(cluster, afterPause, ['w1']);
    expectNoDoubleRun(afterStop, 'w1');
    await runScript(cluster, 'w1', 'systemctl start fleet.service');
  },
);

/** Returns the node whose engine holds the lease. */
async function findEngine(cluster: Cluster): Promise<string> {
  await using v2 = await cluster.client();
  const { node } = await v2.keys.get('/_coreos.com/fleet/lease/engine-leader', { quorum: true });
  return cluster.plan.nodes.find(({ machineId }) => node.value?.includes(machineId))?.name ?? '';
}
