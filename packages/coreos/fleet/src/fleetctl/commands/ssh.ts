// The `ssh` command, which opens a shell or runs a command on a machine selected by ID or by unit.
import { isGlobal } from '../../model/views.js';
import type { MachineView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import { runSsh } from '../connection/ssh-program.js';
import { toUnitName } from './unit-args.js';

type MachineLookup = { readonly machine: MachineView } | { readonly reason: string };

export async function run(context: CommandContext): Promise<number> {
  const { flags, args, stderr, reach: machineRunner } = context;
  const lookup = await findTarget(context);
  if ('reason' in lookup) {
    stderr(`Unable to proceed: ${lookup.reason}\n`);
    return 1;
  }
  const { id, publicIp } = lookup.machine;
  const hasTargetFlag = flags.given('machine') !== undefined || flags.given('unit') !== undefined;
  const remoteArgs = hasTargetFlag ? args : args.slice(1);
  const command = remoteArgs[0] === '--' ? remoteArgs.slice(1) : remoteArgs;
  if (machineRunner !== undefined) return machineRunner.shell(id, command.join(' '));
  if (publicIp === '') {
    stderr(`Could not determine address of machine ${id}.\n`);
    return 1;
  }
  const options = flags.isOn('forward-agent') ? ['-A'] : [];
  return runSsh(context, publicIp, command, options);
}

async function findTarget(context: CommandContext): Promise<MachineLookup> {
  const { flags, args } = context;
  const [machine, unit] = [flags.given('machine'), flags.given('unit')];
  if (machine !== undefined && unit !== undefined) {
    return { reason: 'both machine and unit flags provided, please specify only one' };
  }
  const machines = await context.fleet.machines();
  if (machine !== undefined) return findMachine(machines, machine);
  if (unit !== undefined) return findUnit(context, machines, unit);
  const [arg] = args;
  if (arg === undefined) return { reason: 'one machine or unit must be provided' };
  const [byId, byUnit] = [findMachine(machines, arg), await findUnit(context, machines, arg)];
  if ('machine' in byId && 'machine' in byUnit) {
    return { reason: `${arg} is both a machine and a unit. Use --machine or --unit` };
  }
  if ('machine' in byId) return byId;
  if ('machine' in byUnit) return byUnit;
  return { reason: `could not find matching unit or machine (${byId.reason}; ${byUnit.reason})` };
}

function findMachine(machines: readonly MachineView[], idPrefix: string): MachineLookup {
  const [machine, ...otherMatches] = machines.filter(
    ({ id }) => idPrefix !== '' && id.startsWith(idPrefix),
  );
  if (machine === undefined) return { reason: 'machine does not exist' };
  return otherMatches.length > 0 ? { reason: 'found more than one machine' } : { machine };
}

async function findUnit(
  { fleet }: CommandContext,
  machines: readonly MachineView[],
  arg: string,
): Promise<MachineLookup> {
  const unit = await fleet.unit(toUnitName(arg));
  if (unit === undefined) return { reason: 'unit does not exist' };
  if (isGlobal(unit)) return { reason: 'a global unit is on many machines' };
  const machine = machines.find(({ id }) => id === unit.machineId);
  return machine === undefined ? { reason: 'unit is not placed on any machine' } : { machine };
}
