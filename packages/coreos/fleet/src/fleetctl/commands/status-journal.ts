// The `status` and `journal` commands. They get a unit's status or log from fleetd if it supports
// that, and otherwise query systemd on the unit's machine through ssh.
import { shellQuote } from '@corral/kit';
import { isGlobal } from '../../model/views.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import type { ReportRequest } from '../drivers/driver.js';
import { runningStates } from './unit-checkers.js';
import { MachineNameResolver } from './machine-name-resolver.js';
import { runSsh } from '../connection/ssh-program.js';
import { toUnitName } from './unit-args.js';

/** The exit code of systemctl for a unit that is not running. */
const notRunningExitCode = 3;

export async function run(context: CommandContext): Promise<number> {
  const { command, args, fleet, stdout, stderr } = context;
  if (command === 'journal' && args.length !== 1) {
    stderr('One unit file must be provided.\n');
    return 1;
  }
  let exitCode = 0;
  for (const [i, name] of args.map(toUnitName).entries()) {
    const unit = await fleet.unit(name);
    const machines = unit === undefined ? [] : await findMachineIds(context, unit);
    const problem = checkReportable(command, name, unit, machines);
    if (problem !== undefined) {
      stderr(`${problem}\n`);
      return 1;
    }
    for (const [j, machineId] of machines.entries()) {
      if (i + j > 0) stdout('\n');
      exitCode = (await printReport(context, name, machineId)) || exitCode;
    }
  }
  return exitCode;
}

async function findMachineIds(
  { fleet }: CommandContext,
  unit: UnitView,
): Promise<readonly string[]> {
  if (isGlobal(unit)) return (await fleet.states(unit.name)).map(({ machineId }) => machineId);
  return unit.currentState === 'inactive' || unit.machineId === undefined ? [] : [unit.machineId];
}

function checkReportable(
  command: string,
  name: string,
  unit: UnitView | undefined,
  machines: readonly string[],
): string | undefined {
  if (unit === undefined) return `Unit ${name} does not exist.`;
  if (command === 'journal' && isGlobal(unit)) {
    return `Unable to retrieve journal of global unit ${name}.`;
  }
  if (machines.length > 0) return undefined;
  return `Unit ${name} does not appear to be ${command === 'journal' ? 'running' : 'loaded'}.`;
}

async function printReport(
  context: CommandContext,
  unit: string,
  machineId: string,
): Promise<number> {
  const { command, flags, fleet, stdout } = context;
  const request: ReportRequest =
    command === 'status'
      ? { kind: 'status' }
      : { kind: 'log', lines: flags.number('lines'), follow: flags.isOn('follow') };
  // Only journalctl supports the other output formats.
  const isServedByFleetd = command === 'status' || flags.text('output') === 'short';
  const report = isServedByFleetd ? await fleet.report({ unit, machineId }, request) : undefined;
  if (report === undefined) return querySystemd(context, unit, machineId);
  for await (const text of report) stdout(text);
  if (command === 'journal') return 0;
  const state = (await fleet.states(unit)).find((candidate) => candidate.machineId === machineId);
  return runningStates.includes(state?.activeState ?? '') ? 0 : notRunningExitCode;
}

async function querySystemd(
  context: CommandContext,
  unit: string,
  machineId: string,
): Promise<number> {
  const { command, fleet, reach: machineRunner, runProgram, stderr } = context;
  const argv =
    command === 'status' ? ['systemctl', 'status', '-l', unit] : journalctlCommand(context, unit);
  if (machineRunner !== undefined) return machineRunner.run(machineId, argv);
  if (machineId === context.machineId()) return runProgram(argv);
  const address = (await new MachineNameResolver(fleet).find(machineId))?.publicIp ?? '';
  if (address !== '') return runSsh(context, address, argv.map(shellQuote));
  stderr(`Could not determine address of machine ${machineId}.\n`);
  return 1;
}

function journalctlCommand({ flags }: CommandContext, unit: string): readonly string[] {
  const argv = ['journalctl', '--unit', unit, '--no-pager', '-n', flags.text('lines')];
  return [
    ...(flags.isOn('sudo') ? ['sudo'] : []),
    ...argv,
    '--output',
    flags.text('output'),
    ...(flags.isOn('follow') ? ['-f'] : []),
  ];
}
