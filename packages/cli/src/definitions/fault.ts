// Defines `corral fault`. The implementation is in commands/fault.ts.
import {
  clusterFaults,
  linkFaultKinds,
  linkFaults,
  listParameters,
  nodeFaultKinds,
  nodeFaults,
} from '@corral/check/faults';
import type { LinkFaultKind, NodeFaultKind } from '@corral/check/faults';
import { Option } from 'commander';
import type { Command } from 'commander';
import type { FaultFlags } from '../commands/fault.js';
import type { Context } from '../context/context.js';
import {
  addListCommand,
  addListOutputOption,
  addClusterOptions,
  addOutputOption,
  addPromptOptions,
} from './options.js';

const load = () => import('../commands/fault.js');

const publishedOption = [
  '--published',
  'on a link of client, include the ports from --publish',
] as const;

export function addFaultCommands(program: Command, context: Context): void {
  const fault = program
    .command('fault')
    .description('inject and heal faults')
    .addHelpText(
      'after',
      `
Targets:
  A node name, or a role: leader, follower, worker or any. Node faults also accept a list, such
  as n1,n2, or all, and hit those nodes together. "kill" and "stop" also accept discovery, the
  discovery service.

Disks, power and clocks:
  Disk faults and power losses reach Corral's etcd, and every program that uses a path from --disk.
  Clock faults reach only Corral's own programs. A fault that would reach none of the data on its
  nodes is rejected, and one that misses some of it warns.
  Unlike a kill, a power loss leaves the connections of a container node's peers half-open.
  Disk and clock faults last until they are healed, even if the node restarts.
  "corrupt" needs a --disk. Healing it boots the node, and leaves the file damaged.

Links:
  FROM:TO is the traffic from one node to another, in that direction. FROM without :TO is the
  traffic from that node to all nodes. Either end can be client, which stands for the applications
  on this machine that connect to the etcd endpoints from "corral env" or from the member list.
  With --published, it also stands for those that connect to the ports from --publish.

Process nodes:
  A partition stalls the traffic on a link, and a connection opened during the partition gets no
  response. Packet loss cannot be simulated, so "drop" fails with an error. Third-party programs
  on a node connect to other nodes directly, so link faults cut only the traffic of etcd and fleet.
  A link fault that reaches no member is rejected if its nodes run your units.

Container nodes:
  Packets are dropped inside the node, so link faults affect every program. "drop" is supported.`,
    );
  addNodeFaults(fault, context);
  addPartitions(fault, context);
  addLinkFaults(fault, context);
  addHealAndList(fault, context);
}

function addNodeFaults(fault: Command, context: Context): void {
  for (const kind of nodeFaultKinds) {
    const command = fault.command(kind).description(nodeFaults[kind].help).argument('<targets...>');
    const { unitHelp } = nodeFaults[kind];
    if (unitHelp !== undefined) command.option('--unit <name>', unitHelp);
    if (['power-loss', 'corrupt', 'disk'].includes(kind)) addPromptOptions(command);
    addTimedFaultOptions(addParameterOptions(command, kind)).action(
      async (targets: readonly string[], flags: FaultFlags) =>
        (await load()).injectNodeFault(kind, targets.join(','), flags, context),
    );
  }
}

function addPartitions(fault: Command, context: Context): void {
  addTimedFaultOptions(
    fault
      .command('partition')
      // Also accept "cut", because `corral status` shows a partition under that name.
      .alias('cut')
      .description(linkFaults.cut.help)
      .argument(
        '<groups...>',
        'two groups of nodes separated by a slash; a single group is cut off from all other nodes',
      )
      .option('--one-way', 'block only the traffic from the first group to the second')
      .option(...publishedOption),
  ).action(async (args: readonly string[], flags: FaultFlags) =>
    (await load()).partition(args, flags, context),
  );
  addTimedFaultOptions(
    fault
      .command('isolate')
      .description('cut a node off from all other nodes')
      .argument('<target>')
      .option(...publishedOption),
  ).action(async (target: string, flags: FaultFlags) =>
    (await load()).isolate(target, flags, context),
  );
  addTimedFaultOptions(
    fault.command('no-leader').description(clusterFaults['no-leader'].help),
  ).action(async (flags: FaultFlags) => (await load()).loseLeader(flags, context));
}

function addLinkFaults(fault: Command, context: Context): void {
  for (const kind of linkFaultKinds.filter((candidate) => candidate !== 'cut')) {
    const command = fault
      .command(kind)
      .description(linkFaults[kind].help)
      .argument('<link>')
      .option(...publishedOption);
    // A fault without a `linkRule` is instantaneous and leaves nothing to heal, so it takes no `--for`.
    const addOptions =
      linkFaults[kind].linkRule === undefined ? addFaultOptions : addTimedFaultOptions;
    addOptions(addParameterOptions(command, kind)).action(async (link: string, flags: FaultFlags) =>
      (await load()).injectLinkFault(kind, link, flags, context),
    );
  }
}

function addHealAndList(fault: Command, context: Context): void {
  addFaultOptions(
    fault
      .command('heal')
      .description('heal faults; killed nodes restart and paused nodes resume')
      .argument('[targets...]', 'nodes, or a fault ID from "corral fault ls"')
      .option('--all', 'heal all faults'),
  ).action(async (targets: readonly string[], flags: FaultFlags) =>
    (await load()).heal(targets.length === 0 ? undefined : targets.join(','), flags, context),
  );
  const list = addListCommand(fault, 'list the active faults').argument(
    '[name]',
    'name of the cluster',
  );
  addListOutputOption(addClusterOptions(list)).action(
    async (name: string | undefined, flags: FaultFlags) =>
      (await load()).runFaultList(name, flags, context),
  );
}

function addParameterOptions(command: Command, kind: NodeFaultKind | LinkFaultKind): Command {
  for (const [, { flag, value, help, usual }] of listParameters(kind))
    command.option(value === 'switch' ? `--${flag}` : `--${flag} <${value}>`, help, usual);
  return command;
}

function addTimedFaultOptions(command: Command): Command {
  return addFaultOptions(command)
    .option('--for <duration>', 'heal the fault automatically after this duration')
    .option('--no-wait', 'return as soon as the fault is active, without waiting for an election');
}

function addFaultOptions(command: Command): Command {
  return addOutputOption(addClusterOptions(command)).addOption(new Option('--check').hideHelp());
}
