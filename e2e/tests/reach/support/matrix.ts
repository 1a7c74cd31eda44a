// Turns rows of the table into tests. Each injects its fault once, and observes all columns.
import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Cluster, FaultRecord } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { sharedTest } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import { canBoot } from '../../../support/each-runtime.js';
import { runScript } from '../../failover/support/machines.js';
import { Program, columns, createSpec, servers } from './programs.js';
import type { Row } from './table.js';

const corralBin = join(import.meta.dirname, '../../../../packages/cli/bin/corral.js');

/** `setUp` runs once, between the boot and the first row. */
export function describeRows(
  rows: readonly Row[],
  setUp?: (cluster: Cluster) => Promise<void>,
): void {
  const central = rows.some(({ kind }) => kind === 'no-leader') ? 2 : 1;
  const it = sharedTest.extend('spec', { scope: 'file' }, createSpec(central));

  describe.runIf(canBoot('docker'))("a user's program under a fault", { timeout: 400_000 }, () => {
    useNodeImage();
    if (setUp !== undefined) it.beforeAll(({ booted }) => setUp(booted), 400_000);

    for (const row of rows) {
      // The `cluster` fixture would reset the store, and so delete flannel's leases.
      it(`${row.title}: ${row.effect}`, async ({ booted: cluster, skip }) => {
        onTestFinished(async () => {
          await cluster.heal();
        });
        if (row.throttlesDisk && !(await hasIoController(cluster))) {
          const injection = cluster.inject({ kind: 'disk', node: 'w1', delayMs: 1_000 });
          await expect(injection).rejects.toMatchObject({ code: 'E_FAULT_UNAVAILABLE' });
          reportNotTested('slow disks are not tested here: the nodes have no I/O controller');
          skip();
        }
        await runRow(cluster, row);
      });
    }
  });
}

/** Asks the kernel, so that a fault that is wrongly unavailable fails its test. */
async function hasIoController(cluster: Cluster): Promise<boolean> {
  const script = 'test -e /sys/fs/cgroup/io.max || test -d /sys/fs/cgroup/blkio';
  return (await cluster.exec('w1', ['sh', '-c', script])).code === 0;
}

async function runRow(cluster: Cluster, row: Row): Promise<void> {
  const node = row.node ?? 'w1';
  const programs = (row.columns ?? columns).map((column) => new Program(cluster, node, column));
  onTestFinished(() => programs.forEach((program) => program.close()));
  const waitUntilServing = () => Promise.all(programs.map((program) => program.waitUntilServing()));
  const units = programs.map(({ column }) => servers[column].unit);

  await waitUntilServing();
  const cells = await Promise.all(
    programs.map(async (program) => ({ column: program.column, ...(await row.observer(program)) })),
  );
  // Soft assertions report every cell that fails.
  const check = async (cell: (typeof cells)[number], phase: 'duringFault' | 'afterHealing') => {
    await cell[phase]().catch((error: unknown) => {
      expect.soft(error, `${cell.column}, ${phase}: ${String(error)}`).toBeUndefined();
    });
  };

  for (const command of row.commands) {
    if (row.isRejected) {
      await expect(inject(cluster, command)).rejects.toThrow(/E_FAULT_UNAVAILABLE.*--disk w2=/s);
      continue;
    }
    const { reach } = await inject(cluster, command);
    const warning = {
      node,
      cause: row.warning,
      remedy: expect.stringMatching(/\w/) as unknown,
      ...(row.warning !== 'published-port' && { units: expect.arrayContaining(units) as unknown }),
    };
    expect.soft(reach?.missed, command).toMatchObject(row.warning ? [warning] : []);
    if (!row.warning) expect.soft(reach?.reached ?? [], command).not.toEqual([]);
  }
  if (row.restartsPrograms) {
    await runScript(cluster, node, `systemctl restart ${units.join(' ')}`);
    await waitUntilServing();
  }
  if (row.throttlesDisk) for (const cell of cells) await check(cell, 'duringFault');
  else await Promise.all(cells.map((cell) => check(cell, 'duringFault')));

  await cluster.heal();
  await waitUntilServing();
  await Promise.all(cells.map((cell) => check(cell, 'afterHealing')));
}

async function inject(
  { folder, name }: Cluster,
  command: string,
): Promise<Pick<FaultRecord, 'reach'>> {
  const env = { ...process.env, CORRAL_HOME: dirname(dirname(folder)), CORRAL_NAME: name };
  const flags = command.startsWith('reset') ? [] : ['--no-wait'];
  const args = [corralBin, 'fault', ...command.split(' '), ...flags, '-o', 'json'];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env }).catch(
    (error: unknown) => {
      // With `-o json`, the command prints its error to stdout.
      const { message, stdout: output } = error as Error & { stdout: string };
      throw new Error(`${message}${output}`, { cause: error });
    },
  );
  return JSON.parse(stdout) as Pick<FaultRecord, 'reach'>;
}
